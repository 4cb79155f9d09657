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
	"bcm/agent/backup/kopia/tree"
)

// spillBytesPerEntry scales the memory for sorting with [Options.HugeFolder].
const spillBytesPerEntry = 400

// spillBytes returns how much memory a list may use before it goes to a temporary file.
func (o Options) spillBytes() int { return o.HugeFolder * spillBytesPerEntry }

// listEntries lists the rest of an open directory, and returns its entries for kopia. more returns
// the names after the given ones; it is nil if there are none.
func (d *dirNode) listEntries(
	ctx context.Context,
	names []string,
	more func() ([]string, error),
) (fs.DirectoryIterator, error) {
	s := d.source
	sorter := spill.NewSorter(s.TempDir, s.spillBytes())
	names, huge, err := d.listNames(ctx, names, more, sorter)
	if err != nil {
		sorter.Close()
		return nil, err
	}

	reader := batchReader{d, d.readyEntries(ctx)}
	if huge {
		d.batches = d.record.UseBatches(s.TempDir)
		return BatchedDirectory{
			Names:    sorter,
			Size:     max(s.HugeFolder/batchesAtOnce, 1),
			Modified: d.modified,
			Reader:   reader,
			Batches:  d.batches,
		}.Iterate(), nil
	}

	if d.previous.HasHuge() || reader.ready != nil {
		stored := make([]string, len(names))
		for i, name := range names {
			stored[i] = tree.StoredName(name)
		}

		slices.Sort(stored)
		reader.Prepare(stored)
	}

	return reader.entriesOnDisk(names), nil
}

// listNames returns all names of the directory. If it is huge, it adds their stored names to the
// sorter instead.
func (d *dirNode) listNames(
	ctx context.Context,
	next []string,
	more func() ([]string, error),
	sorter *spill.Sorter,
) (names []string, huge bool, err error) {
	for {
		names = append(names, d.ownNames(next)...)
		if huge = huge || len(names) > d.source.HugeFolder; huge {
			if err := d.sortNames(ctx, names, sorter); err != nil {
				return nil, true, err
			}
			names = names[:0]
		}

		if more == nil {
			return names, huge, nil
		}

		next, err = more()
		if errors.Is(err, io.EOF) {
			more = nil
		} else if err != nil {
			return nil, huge, err
		}
	}
}

// sortNames adds names of a huge directory to the sorter, unless the backup has to stop.
func (d *dirNode) sortNames(ctx context.Context, names []string, sorter *spill.Sorter) error {
	if d.source.Stopping() || ctx.Err() != nil {
		return backup.ErrCanceled
	}

	for _, name := range names {
		if err := sorter.Add(tree.StoredName(name)); err != nil {
			provider.OperationOf(ctx).Fail(err) // kopia would only skip the directory
			return err
		}
	}

	return nil
}

// batchReader implements [BatchReader].
type batchReader struct {
	dir   *dirNode
	ready *readyEntries // nil if other parts have finished none
}

func (b batchReader) Prepare(names []string) {
	b.dir.previous.Load(b.ready.Load(names))
}

func (b batchReader) Entries(names []string) fs.DirectoryIterator {
	onDisk := make([]string, len(names))
	for i, name := range names {
		onDisk[i], _ = tree.DiskName(name) // it came from the disk
	}

	return b.entriesOnDisk(onDisk)
}

// entriesOnDisk returns the entries with some names on disk. It doesn't look up those that are ready.
func (b batchReader) entriesOnDisk(names []string) fs.DirectoryIterator {
	ready, rest := b.ready.Take(names)
	return prependReady(ready, b.dir.admit(newDirIterator(b.dir, rest, nil)))
}

func (b batchReader) Finish(names []string) {
	b.dir.previous.Forget(names)
	for _, name := range names {
		b.dir.record.Delete(name)
	}
}
