package source

import (
	"context"
	"errors"
	"iter"
	"os"
	"time"

	"github.com/kopia/kopia/fs"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/spill"
	"bcm/agent/backup/kopia/tree"
	"bcm/internal/filename"
)

// batchesAtOnce is how many batches of a directory are read at once. With several, the last files of one
// don't leave kopia's workers idle.
const batchesAtOnce = 4

// batchIterator returns the entries that kopia gets for a huge directory. kopia holds all entries of a
// directory in memory, so it gets them in batches, as subdirectories that [tree.Batches] joins again.
type batchIterator struct {
	loader *entryLoader
	names  *spill.Sorter // the names in the repository

	nextName func() (string, error, bool)
	stop     func()
	lastName string

	running chan struct{} // has an element for each batch that kopia hasn't closed
	batches int
	ended   bool
}

// newBatchIterator returns an iterator over the names in a sorter, which it closes.
func newBatchIterator(loader *entryLoader, names *spill.Sorter) *batchIterator {
	it := &batchIterator{loader: loader, names: names, running: make(chan struct{}, batchesAtOnce)}
	it.nextName, it.stop = iter.Pull2(names.All())
	return it
}

// Next returns the next batch, and after the last one the correction of the summary.
func (it *batchIterator) Next(ctx context.Context) (fs.Entry, error) {
	if it.ended {
		return nil, nil // how kopia expects the end
	}

	names, err := it.readNames()
	if err != nil {
		provider.OperationOf(ctx).Fail(err) // kopia would only skip the directory
		return nil, err
	}

	if len(names) == 0 {
		it.ended = true
		return it.summaryCorrection(ctx)
	}

	if err := it.waitForTurn(ctx); err != nil {
		return nil, err
	}

	it.loader.preload(names)
	next := &batchDir{
		virtualEntry: virtualEntry{tree.BatchName(it.batches)},
		parent:       it,
		names:        names,
	}

	it.batches++

	return next, nil
}

// readNames returns the names of the next batch. A directory that changes while it is listed can
// return a name twice.
func (it *batchIterator) readNames() ([]string, error) {
	var names []string
	for size := max(it.loader.dir.reader.HugeFolder/batchesAtOnce, 1); len(names) < size; {
		name, err, ok := it.nextName()
		if !ok || err != nil {
			return names, err
		}

		if name != it.lastName {
			names, it.lastName = append(names, name), name
		}
	}

	return names, nil
}

func (it *batchIterator) waitForTurn(ctx context.Context) error {
	select {
	case it.running <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// summaryCorrection waits for all batches and returns the last entry.
func (it *batchIterator) summaryCorrection(ctx context.Context) (fs.Entry, error) {
	for range batchesAtOnce {
		if err := it.waitForTurn(ctx); err != nil {
			return nil, err
		}
	}

	var newest fs.UTCTimestamp
	if it.loader.dir.batches.IsEmpty() { // the summary of an empty directory has its own time
		newest = fs.UTCTimestampFromTime(it.loader.dir.modified)
	}

	stored := tree.BatchCorrection(it.batches, newest)
	return &summaryEntry{virtualEntry{stored.Name}, stored}, nil
}

func (it *batchIterator) Close() {
	it.stop()
	it.names.Close()
}

// virtualEntry is an entry that doesn't exist on disk. Its time doesn't affect the summary.
type virtualEntry struct{ name string }

func (e virtualEntry) Name() string              { return e.name }
func (virtualEntry) Size() int64                 { return 0 }
func (virtualEntry) Mode() os.FileMode           { return os.ModeDir }
func (virtualEntry) ModTime() time.Time          { return time.Unix(0, 0) }
func (virtualEntry) IsDir() bool                 { return true }
func (virtualEntry) Sys() any                    { return nil }
func (virtualEntry) Owner() fs.OwnerInfo         { return fs.OwnerInfo{} }
func (virtualEntry) Device() fs.DeviceInfo       { return fs.DeviceInfo{} }
func (virtualEntry) LocalFilesystemPath() string { return "" }

// batchDir presents a batch to kopia as a subdirectory.
type batchDir struct {
	virtualEntry
	parent *batchIterator
	names  []string
}

func (*batchDir) SupportsMultipleIterations() bool { return false }

func (*batchDir) Child(context.Context, string) (fs.Entry, error) { return nil, fs.ErrEntryNotFound }

func (d *batchDir) Iterate(context.Context) (fs.DirectoryIterator, error) {
	onDisk := make([]string, len(d.names))
	for i, name := range d.names {
		onDisk[i], _ = filename.OnDisk(name) // it came from the disk
	}

	return failingIterator{d.parent.loader.entries(onDisk)}, nil
}

func (d *batchDir) Close() {
	d.parent.loader.forget(d.names)
	<-d.parent.running
}

// failingIterator fails the backup on an error. kopia would skip the batch and store the directory
// without its entries.
type failingIterator struct{ fs.DirectoryIterator }

func (it failingIterator) Next(ctx context.Context) (fs.Entry, error) {
	e, err := it.DirectoryIterator.Next(ctx)
	if err != nil && ctx.Err() == nil {
		provider.OperationOf(ctx).Fail(err)
	}

	return e, err
}

// summaryEntry corrects the summary of a huge directory, in which kopia has counted the batches as
// directories. It is a file to kopia, which takes its directory entry as it is.
type summaryEntry struct {
	virtualEntry
	stored *snapshot.DirEntry
}

func (*summaryEntry) Open(context.Context) (fs.Reader, error) { return nil, errors.ErrUnsupported }
func (*summaryEntry) Close()                                  {}

func (e *summaryEntry) DirEntryOrNil(context.Context) (*snapshot.DirEntry, error) {
	return e.stored, nil
}

var (
	_ fs.Directory              = (*batchDir)(nil)
	_ fs.File                   = (*summaryEntry)(nil)
	_ snapshot.HasDirEntryOrNil = (*summaryEntry)(nil)
)
