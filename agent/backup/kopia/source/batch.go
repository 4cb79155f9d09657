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
)

// batchesAtOnce is how many batches of a directory are read at once. With several, the last files of one
// don't leave kopia's workers idle.
const batchesAtOnce = 4

// BatchReader reads the entries of a huge directory. All names are those in the repository, sorted.
type BatchReader interface {
	// Prepare is called for one batch after the other, before its entries are read.
	Prepare(names []string)
	// Entries returns the entries of a batch. Several batches are read concurrently.
	Entries(names []string) fs.DirectoryIterator
	// Finish is called after kopia has stored a batch.
	Finish(names []string)
}

// BatchedDirectory is a huge directory.
type BatchedDirectory struct {
	Names    *spill.Sorter // the iterator closes it
	Size     int           // names in a batch
	Modified time.Time
	Reader   BatchReader
	Batches  *tree.Batches
}

// Iterate returns the entries that kopia gets for the directory.
func (d BatchedDirectory) Iterate() fs.DirectoryIterator {
	it := &iterator{BatchedDirectory: d, running: make(chan struct{}, batchesAtOnce)}
	it.nextName, it.stop = iter.Pull2(d.Names.All())
	return it
}

type iterator struct {
	BatchedDirectory
	nextName func() (string, error, bool)
	stop     func()
	lastName string

	running chan struct{} // has an element for each batch that kopia hasn't closed
	batches int
	ended   bool
}

// Next returns the next batch, and after the last one the correction of the summary.
func (it *iterator) Next(ctx context.Context) (fs.Entry, error) {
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

	it.Reader.Prepare(names)
	next := &directory{
		entry:  entry{tree.BatchName(it.batches)},
		parent: it,
		names:  names,
	}

	it.batches++

	return next, nil
}

// readNames returns the names of the next batch. A directory that changes while it is listed can
// return a name twice.
func (it *iterator) readNames() ([]string, error) {
	var names []string
	for len(names) < it.Size {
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

func (it *iterator) waitForTurn(ctx context.Context) error {
	select {
	case it.running <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// summaryCorrection waits for all batches and returns the last entry.
func (it *iterator) summaryCorrection(ctx context.Context) (fs.Entry, error) {
	for range batchesAtOnce {
		if err := it.waitForTurn(ctx); err != nil {
			return nil, err
		}
	}

	var newest fs.UTCTimestamp
	if it.Batches.IsEmpty() { // the summary of an empty directory has its own time
		newest = fs.UTCTimestampFromTime(it.Modified)
	}

	stored := tree.BatchCorrection(it.batches, newest)
	return &readyEntry{entry{stored.Name}, stored}, nil
}

func (it *iterator) Close() {
	it.stop()
	it.Names.Close()
}

// entry is an entry that doesn't exist on disk. Its time doesn't affect the summary.
type entry struct{ name string }

func (e entry) Name() string              { return e.name }
func (entry) Size() int64                 { return 0 }
func (entry) Mode() os.FileMode           { return os.ModeDir }
func (entry) ModTime() time.Time          { return time.Unix(0, 0) }
func (entry) IsDir() bool                 { return true }
func (entry) Sys() any                    { return nil }
func (entry) Owner() fs.OwnerInfo         { return fs.OwnerInfo{} }
func (entry) Device() fs.DeviceInfo       { return fs.DeviceInfo{} }
func (entry) LocalFilesystemPath() string { return "" }

// directory is a batch.
type directory struct {
	entry
	parent *iterator
	names  []string
}

func (*directory) SupportsMultipleIterations() bool { return false }

func (*directory) Child(context.Context, string) (fs.Entry, error) { return nil, fs.ErrEntryNotFound }

func (d *directory) Iterate(context.Context) (fs.DirectoryIterator, error) {
	return failingIterator{d.parent.Reader.Entries(d.names)}, nil
}

func (d *directory) Close() {
	d.parent.Reader.Finish(d.names)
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

// readyEntry is a file for kopia, which takes its directory entry as it is.
type readyEntry struct {
	entry
	stored *snapshot.DirEntry
}

func (*readyEntry) Open(context.Context) (fs.Reader, error) { return nil, errors.ErrUnsupported }
func (*readyEntry) Close()                                  {}

func (e *readyEntry) DirEntryOrNil(context.Context) (*snapshot.DirEntry, error) { return e.stored, nil }

var (
	_ fs.Directory              = (*directory)(nil)
	_ fs.File                   = (*readyEntry)(nil)
	_ snapshot.HasDirEntryOrNil = (*readyEntry)(nil)
)
