package target

import (
	"cmp"
	"errors"
	"path"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"bcm/fsm"
)

const (
	// maxBatchFiles and maxBatchBytes limit the work that a crash undoes.
	maxBatchFiles = 2048
	maxBatchBytes = 256 << 20
	// freeShare limits a batch to a fraction of the free space, because the files that it replaces still exist.
	freeShare = 8
	// BlockSize is the space that even a small file usually takes.
	BlockSize = 4096
)

// ErrNewer says that a file stays, because somebody has changed it while its replacement was written.
var ErrNewer = errors.New("the existing file is newer")

// Written is a complete file or link that still has its temporary name.
type Written struct {
	target    *Target
	disk      *disk
	file      *File
	temporary string
	done      func(error) error
}

// Batch gives files their final names when their data is on the disk. Otherwise a power cut could leave an
// empty file that looks like the user's own, or has replaced it. One flush serves many files. A batch is safe
// for concurrent use.
type Batch struct {
	// MaxFiles is the number of files that may wait for a flush; 0 for the default.
	MaxFiles int

	mu    sync.Mutex
	files []*Written
	bytes int64

	committing sync.Mutex // locked while mu is held, so writers wait if the next batch is full, too
}

// Add takes over a file. This or a later call renames or removes it, and passes the result to done. Add and
// [Batch.Commit] return the first error of the functions that they have called.
func (b *Batch) Add(w *Worker, f *Written, done func(error) error) error {
	if f.disk.syncEach {
		return done(f.finish(w, nil))
	}

	f.done = done
	b.mu.Lock()
	b.files = append(b.files, f)
	b.bytes += f.file.Size + BlockSize

	maxFiles := min(cmp.Or(int64(b.MaxFiles), maxBatchFiles), f.disk.freeFiles.Load()/freeShare)
	if int64(len(b.files)) >= maxFiles || b.bytes >= min(maxBatchBytes, f.disk.freeBytes.Load()/freeShare) {
		return b.unlockAndCommit()
	}

	b.mu.Unlock()
	return nil
}

// Commit returns when all files that were added are done.
func (b *Batch) Commit() error {
	b.mu.Lock()
	return b.unlockAndCommit()
}

func (b *Batch) unlockAndCommit() (err error) {
	b.committing.Lock()
	defer b.committing.Unlock()

	files := b.files
	b.files, b.bytes = nil, 0
	b.mu.Unlock()

	// In this order, the worker opens few directories.
	slices.SortFunc(files, func(x, y *Written) int { return strings.Compare(x.file.Path, y.file.Path) })

	var w Worker
	flushed := map[*disk]error{}
	for _, f := range files {
		if _, ok := flushed[f.disk]; !ok {
			flushed[f.disk] = f.disk.flush()
		}

		err = cmp.Or(err, f.done(f.finish(&w, flushed[f.disk])))
	}

	return cmp.Or(err, targetError(w.Close()))
}

// finish gives the file its final name. It removes the file if that fails, or if the flush has failed.
func (f *Written) finish(w *Worker, flushErr error) error {
	t := f.target
	dir, err := w.open(t, path.Dir(f.file.Path))
	if err != nil {
		return cmp.Or(flushErr, targetError(err))
	}

	err = cmp.Or(flushErr, t.claim.Check(),
		t.checkStillOlder(f.file), t.checkStillStored(f.file), checkNoGuest(dir, f.file))
	if err == nil {
		mustBeNew := !f.file.Replaces && !t.findsLeftover(f.file)
		if err = targetError(rename(dir, f.temporary, path.Base(f.file.Path), mustBeNew)); err == nil {
			return nil
		}
	}

	if errors.Is(err, unix.EEXIST) {
		existing, lookUpErr := t.lookUp(f.file.Path)
		if lookUpErr != nil || t.equal(f.file, existing, f.file.Path) { // two source paths may have the same file
			err = lookUpErr
		}
	}

	return cmp.Or(err, targetError(ignoreMissing(unix.Unlinkat(dir, f.temporary, 0))))
}

// checkStillOlder repeats the decision of the rules "if-newer" and "if-encrypted" just before a file is replaced.
func (t *Target) checkStillOlder(f *File) error {
	isConditional := t.overwrite == fsm.IfNewer || t.overwrite == fsm.IfEncrypted
	if !isConditional || !f.Replaces {
		return nil
	}

	existing, err := t.lstat(f.Path)
	if err == nil && !t.mayReplace(f, existing) {
		return ErrNewer
	}

	return targetError(ignoreMissing(err))
}
