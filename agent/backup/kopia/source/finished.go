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
	"bcm/internal/filename"
)

// finishedEntry is a file or a whole directory that a part of a divided backup has stored already. It poses
// as a file even if it is a directory. kopia asks each file for a ready directory entry, and stores that
// entry without reading anything.
type finishedEntry struct {
	entry         *tree.Entry
	dirAttributes *tree.DirAttributes
}

var (
	_ fs.File                   = finishedEntry{}
	_ snapshot.HasDirEntryOrNil = finishedEntry{}
)

// DirEntryOrNil returns the entry and records its attributes.
func (f finishedEntry) DirEntryOrNil(context.Context) (*snapshot.DirEntry, error) {
	f.dirAttributes.Set(f.entry.Name, f.entry.Attributes)
	return f.entry.Clone(), nil
}

// Open isn't used.
func (finishedEntry) Open(context.Context) (fs.Reader, error) { return nil, errors.ErrUnsupported }
func (f finishedEntry) Name() string                          { return f.entry.Name }
func (f finishedEntry) Size() int64                           { return f.entry.FileSize }
func (f finishedEntry) Mode() os.FileMode                     { return os.FileMode(f.entry.Permissions) }
func (f finishedEntry) ModTime() time.Time                    { return f.entry.Modified() }
func (finishedEntry) IsDir() bool                             { return false }
func (finishedEntry) Sys() any                                { return nil }

func (f finishedEntry) Owner() fs.OwnerInfo {
	return fs.OwnerInfo{UserID: f.entry.UserID, GroupID: f.entry.GroupID}
}

func (finishedEntry) Device() fs.DeviceInfo       { return fs.DeviceInfo{} }
func (finishedEntry) LocalFilesystemPath() string { return "" }
func (finishedEntry) Close()                      {}

// finishedEntries are the finished entries of one directory. A nil value has none.
type finishedEntries struct {
	find          func(name string) *tree.Entry // see [DividedBackup.Finished]
	dirAttributes *tree.DirAttributes
	loaded        sync.Map // by name
}

// Load looks up the finished entries with the given stored names, and keeps them for Take. It returns the
// names that have none. The names must be sorted, and follow those of the previous call.
func (f *finishedEntries) Load(names []string) (rest []string) {
	if f == nil {
		return names
	}

	for _, name := range names {
		if e := f.find(name); e != nil {
			f.loaded.Store(name, finishedEntry{e, f.dirAttributes})
		} else {
			rest = append(rest, name)
		}
	}

	return rest
}

// Take removes and returns the entries that Load has kept for the given names, which are names on disk. rest
// has the names without such an entry. It is safe for concurrent use.
func (f *finishedEntries) Take(names []string) (finished []fs.Entry, rest []string) {
	if f == nil {
		return nil, names
	}

	for _, name := range names {
		if e, ok := f.loaded.LoadAndDelete(filename.Stored(name)); ok {
			finished = append(finished, e.(fs.Entry))
		} else {
			rest = append(rest, name)
		}
	}

	return finished, rest
}

// prependingIterator returns some entries before those of another iterator.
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
