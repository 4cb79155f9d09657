package source

import (
	"context"
	"errors"
	"os"
	"sync"
	"time"

	"github.com/kopia/kopia/fs"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup/kopia/tree"
)

// ReadyEntry presents a finished entry of any type to kopia. It is a file to kopia, which asks each
// file for its directory entry and adds the result to the directory as it is.
type ReadyEntry struct {
	entry  *tree.Entry
	record *tree.DirAttributes
}

var (
	_ fs.File                   = ReadyEntry{}
	_ snapshot.HasDirEntryOrNil = ReadyEntry{}
)

// newReadyEntry returns an entry for the directory whose attributes are in record.
func newReadyEntry(e *tree.Entry, record *tree.DirAttributes) ReadyEntry {
	return ReadyEntry{e, record}
}

// DirEntryOrNil returns the entry and records its attributes.
func (r ReadyEntry) DirEntryOrNil(context.Context) (*snapshot.DirEntry, error) {
	r.record.Set(r.entry.Name, r.entry.Attributes)
	return r.entry.Clone(), nil
}

// Open isn't used.
func (ReadyEntry) Open(context.Context) (fs.Reader, error) { return nil, errors.ErrUnsupported }

// Name implements fs.Entry.
func (r ReadyEntry) Name() string { return r.entry.Name }

// Size implements fs.Entry.
func (r ReadyEntry) Size() int64 { return r.entry.FileSize }

// Mode implements fs.Entry.
func (r ReadyEntry) Mode() os.FileMode { return os.FileMode(r.entry.Permissions) }

// ModTime implements fs.Entry.
func (r ReadyEntry) ModTime() time.Time { return r.entry.Modified() }

// IsDir implements fs.Entry.
func (ReadyEntry) IsDir() bool { return false }

// Sys implements fs.Entry.
func (ReadyEntry) Sys() any { return nil }

// Owner implements fs.Entry.
func (r ReadyEntry) Owner() fs.OwnerInfo {
	return fs.OwnerInfo{UserID: r.entry.UserID, GroupID: r.entry.GroupID}
}

// Device implements fs.Entry.
func (ReadyEntry) Device() fs.DeviceInfo { return fs.DeviceInfo{} }

// LocalFilesystemPath implements fs.Entry.
func (ReadyEntry) LocalFilesystemPath() string { return "" }

// Close implements fs.Entry.
func (ReadyEntry) Close() {}

// readyEntries are the finished entries of one directory. A nil value has none.
type readyEntries struct {
	find   func(name string) *tree.Entry
	record *tree.DirAttributes
	loaded sync.Map // by name
}

// newReadyEntries returns the entries that a result of [Share.Ready] finds, for the directory whose
// attributes are in record.
func newReadyEntries(find func(name string) *tree.Entry, record *tree.DirAttributes) *readyEntries {
	if find == nil {
		return nil
	}
	return &readyEntries{find: find, record: record}
}

// Load looks for some names, and returns those without a finished entry. The names must be sorted,
// and follow those of the previous call.
func (r *readyEntries) Load(names []string) (rest []string) {
	if r == nil {
		return names
	}

	for _, name := range names {
		if e := r.find(name); e != nil {
			r.loaded.Store(name, newReadyEntry(e, r.record))
		} else {
			rest = append(rest, name)
		}
	}

	return rest
}

// Take returns the loaded entries with some names on disk, and the other names. It is safe for
// concurrent use.
func (r *readyEntries) Take(names []string) (ready []fs.Entry, rest []string) {
	if r == nil {
		return nil, names
	}

	for _, name := range names {
		if e, ok := r.loaded.LoadAndDelete(tree.StoredName(name)); ok {
			ready = append(ready, e.(fs.Entry))
		} else {
			rest = append(rest, name)
		}
	}

	return ready, rest
}

// prependReady returns an iterator over some entries and then those of another iterator.
func prependReady(first []fs.Entry, rest fs.DirectoryIterator) fs.DirectoryIterator {
	return &prependingIterator{rest, first}
}

type prependingIterator struct {
	fs.DirectoryIterator
	first []fs.Entry
}

func (it *prependingIterator) Next(ctx context.Context) (fs.Entry, error) {
	if len(it.first) == 0 {
		return it.DirectoryIterator.Next(ctx)
	}

	e := it.first[0]
	it.first = it.first[1:]
	return e, nil
}
