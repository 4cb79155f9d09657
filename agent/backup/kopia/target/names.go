package target

import (
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"os"
	"path"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
)

// Some targets take two names for the same: they ignore case, accents in another Unicode form, or a dot
// at the end. Each has its own rules, but all of them list a file under one spelling only. So a name that
// exists without being listed belongs to another file.

var errOtherSpelling = errors.New("the target ignores case or spelling, and has this name for another file; " +
	"restore this one to another folder")

// maxListings is how many directories are remembered. Writers work on a few at a time.
const maxListings = 256

// listings remembers the names in the directories in which a restore has found existing files.
type listings struct {
	mu    sync.Mutex
	byDir map[string]*listing
	order []string // the oldest first
}

// listing has the sorted hashes of the names in a directory.
type listing struct {
	mu     sync.Mutex
	hashes []uint64
}

var nameSeed = maphash.MakeSeed()

func (l *listings) of(dir string) *listing {
	l.mu.Lock()
	defer l.mu.Unlock()

	if found := l.byDir[dir]; found != nil {
		return found
	}

	if l.byDir == nil {
		l.byDir = map[string]*listing{}
	}
	if len(l.order) == maxListings {
		delete(l.byDir, l.order[0])
		l.order = l.order[1:]
	}

	l.byDir[dir], l.order = &listing{}, append(l.order, dir)
	return l.byDir[dir]
}

// lookUp returns the state of an existing path, without following a link.
func (t *Target) lookUp(rel string) (os.FileInfo, error) {
	existing, err := t.lstat(rel)
	if err != nil {
		return nil, targetError(err)
	}

	return existing, t.checkSpelling(rel)
}

// mayBeExtra reports whether lookUp has failed because of a name that an exact restore may remove.
func (t *Target) mayBeExtra(f *File, err error) bool {
	return t.ExtraFiles != nil && !f.InNewDir && errors.Is(err, errOtherSpelling)
}

// checkSpelling returns an error if an existing path only exists under another spelling.
func (t *Target) checkSpelling(rel string) error {
	if rel == "." {
		return nil
	}

	l, hash := t.listings.of(path.Dir(rel)), maphash.String(nameSeed, path.Base(rel))
	l.mu.Lock()
	defer l.mu.Unlock()

	if _, listed := slices.BinarySearch(l.hashes, hash); listed {
		return nil
	}

	var err error
	l.hashes, err = t.hashNames(path.Dir(rel)) // the file may be newer than the listing
	_, listed := slices.BinarySearch(l.hashes, hash)
	if listed || errors.Is(err, unix.EACCES) {
		return nil
	}
	if err != nil {
		return targetError(err)
	}

	return fmt.Errorf("%w: %w", backup.ErrTarget, errOtherSpelling)
}

func (t *Target) hashNames(rel string) (hashes []uint64, err error) {
	dir, err := t.openDir(rel)
	if err != nil {
		return nil, err
	}
	defer func() { _ = dir.Close() }() // it was only read from

	for err == nil {
		var names []string
		names, err = dir.Readdirnames(listBatch)

		for _, name := range names {
			hashes = append(hashes, maphash.String(nameSeed, name))
		}
	}

	if !errors.Is(err, io.EOF) {
		return nil, err
	}

	slices.Sort(hashes)
	return hashes, nil
}
