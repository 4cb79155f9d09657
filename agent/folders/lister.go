package folders

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"
	"unicode/utf8"

	"bcm/fsm"
)

// Limits of a listing.
const (
	maxEntries = 1000    // entries that are listed
	maxNames   = 250_000 // names that are read; a larger folder counts as one of this size
	maxCalls   = 16      // concurrent file system calls, including those that hang

	folderTimeout = 3 * time.Second
	entryTimeout  = 300 * time.Millisecond
)

// Reasons why something isn't listed.
const (
	reasonUnresponsive = "the file system does not respond; is its server down?"
	reasonGridData     = "this is data of the grid itself, which is not listed"
)

// errUnresponsive means that a file system did not respond in time.
var errUnresponsive = errors.New(reasonUnresponsive)

// Lister lists folders. It is safe for concurrent use.
type Lister struct {
	callSlots chan struct{} // has an element for each running call
}

// New returns a Lister.
func New() *Lister { return &Lister{make(chan struct{}, maxCalls)} }

// List describes what is at a path, and lists its entries if it is a folder. It follows links in
// the path and names the real one, but follows no links in the folder.
func (l *Lister) List(ctx context.Context, path string) fsm.FolderListing {
	if !filepath.IsAbs(path) || strings.ContainsRune(path, 0) {
		return failedListing("the path must begin with /")
	}

	ctx, cancel := context.WithTimeout(ctx, folderTimeout)
	defer cancel()

	path = filepath.Clean(path)
	found, err := runWithTimeout(ctx, l, func() openedPath { return open(path) })
	if err != nil {
		return failedListing(err.Error())
	}
	if found.dir == nil {
		return found.FolderListing
	}
	defer found.dir.Close()

	for _, name := range found.names {
		e, listed := l.describeEntry(ctx, found.dir, name)
		if ctx.Err() != nil {
			break // the listing's total shows that there are more entries
		}

		if listed {
			found.Entries = append(found.Entries, e)
		} else {
			found.Total-- // deleted in the meantime
		}
	}

	return found.FolderListing
}

func failedListing(reason string) fsm.FolderListing {
	return fsm.FolderListing{Self: fsm.FolderEntry{Problem: reason}}
}

// describeEntry describes an entry of a directory. It returns false if the entry was deleted.
func (l *Lister) describeEntry(ctx context.Context, dir *os.File, name os.DirEntry) (fsm.FolderEntry, bool) {
	ctx, cancel := context.WithTimeout(ctx, entryTimeout)
	defer cancel()

	e, err := runWithTimeout(ctx, l, func() fsm.FolderEntry { return describe(dir, name.Name()) })
	if err != nil { // something is mounted here
		e = fsm.FolderEntry{Type: fsm.DirectoryEntry, Problem: err.Error()}
	}

	e.Name = strings.ToValidUTF8(name.Name(), "\uFFFD")
	e.Garbled = !utf8.ValidString(name.Name())
	return e, e.Type != ""
}

// runWithTimeout returns the result of call, which may wait for a file system that does not
// respond. If ctx ends first, the error is errUnresponsive, and call continues in the background.
func runWithTimeout[T any](ctx context.Context, l *Lister, call func() T) (out T, err error) {
	select {
	case l.callSlots <- struct{}{}:
	case <-ctx.Done():
		return out, errUnresponsive
	}

	done := make(chan T, 1)
	go func() {
		defer func() { <-l.callSlots }()
		done <- call()
	}()

	select {
	case out = <-done:
		return out, nil
	case <-ctx.Done():
		return out, errUnresponsive
	}
}
