package source

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/kopia/kopia/fs"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/spill"
	"bcm/internal/filename"
)

// spillBytesPerEntry scales the memory for sorting with [Options.HugeFolder].
const spillBytesPerEntry = 400

// spillBytes returns how much memory a list may use before it goes to a temporary file.
func (o Options) spillBytes() int { return o.HugeFolder * spillBytesPerEntry }

// nameSource returns the next names of an open directory. The last ones come with [io.EOF].
type nameSource func() ([]string, error)

// listEntries lists the rest of an open directory, and returns its entries for kopia. first are the
// names that were read already. readMore is nil if the directory has no others.
func (d *dirNode) listEntries(ctx context.Context, first []string, readMore nameSource) (fs.DirectoryIterator, error) {
	sorter := spill.NewSorter(d.reader.TempDir, d.reader.spillBytes())
	names, isHuge, err := d.listNames(ctx, first, readMore, sorter)
	if err != nil {
		sorter.Close()
		return nil, err
	}

	loader := &entryLoader{dir: d, finished: d.finishedEntries(ctx)}
	if isHuge {
		d.batches = d.entryAttributes.UseBatches(d.reader.TempDir)
		return newBatchIterator(loader, sorter), nil
	}

	if d.previous.HasHuge() || loader.finished != nil {
		stored := make([]string, len(names))
		for i, name := range names {
			stored[i] = filename.Stored(name)
		}

		slices.Sort(stored)
		loader.preload(stored)
	}

	return loader.entries(names), nil
}

// listNames returns all names of the directory that this node has to read. If they are too many for
// the memory, the directory is huge, and listNames adds them to the sorter instead.
func (d *dirNode) listNames(
	ctx context.Context, listed []string, readMore nameSource, sorter *spill.Sorter,
) (names []string, isHuge bool, err error) {
	d.vanished = d.previous.subfolders()
	defer d.vanished.endListing()

	for {
		d.vanished.dropListed(listed)
		names = append(names, d.namesToUndo(d.namesInPart(listed))...)
		isHuge = isHuge || len(names) > d.reader.HugeFolder
		if isHuge {
			if err := d.addToSorter(ctx, names, sorter); err != nil {
				return nil, true, err
			}
			names = names[:0]
		}

		if readMore == nil {
			return names, isHuge, nil
		}

		listed, err = readMore()
		if errors.Is(err, io.EOF) {
			readMore = nil
		} else if err != nil {
			return nil, isHuge, err
		}
	}
}

// addToSorter adds names of a huge directory to the sorter, unless the backup has to stop.
func (d *dirNode) addToSorter(ctx context.Context, names []string, sorter *spill.Sorter) error {
	if d.reader.Stopping() || ctx.Err() != nil {
		return backup.ErrCanceled
	}

	for _, name := range names {
		if err := sorter.Add(filename.Stored(name)); err != nil {
			provider.OperationOf(ctx).Fail(err) // kopia would only skip the directory
			return err
		}
	}

	return nil
}

// entryLoader turns the names of a directory into entries for kopia: all at once, or one batch of a
// huge directory after the other.
type entryLoader struct {
	dir      *dirNode
	finished *finishedEntries // nil unless parts of a divided backup have stored entries of the directory
}

// preload loads what the repository has for some names: the entries that parts have finished, and for
// the other names those of earlier snapshots. The names are in their stored form. They must be sorted,
// and follow those of the previous call.
func (l *entryLoader) preload(storedNames []string) {
	unfinished := l.finished.Load(storedNames)
	l.dir.previous.Load(unfinished)
}

// entries returns the entries with some names. Finished entries need no lookup on the disk. It is safe
// for concurrent use.
func (l *entryLoader) entries(diskNames []string) fs.DirectoryIterator {
	finished, unfinished := l.finished.Take(diskNames)
	fromDisk := l.dir.withTickets(newDirIterator(l.dir, unfinished, nil))
	return &prependingIterator{DirectoryIterator: fromDisk, first: finished}
}

// forget frees the memory for some names after kopia has stored their batch.
func (l *entryLoader) forget(storedNames []string) {
	l.dir.previous.Forget(storedNames)
	for _, name := range storedNames {
		l.dir.entryAttributes.Delete(name)
	}
}
