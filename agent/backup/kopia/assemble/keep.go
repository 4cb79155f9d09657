package assemble

import (
	"context"
	"fmt"
	"io"
	"path"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/tree"
)

// Keep implements [workload.Builder].
func (b *Builder) Keep(ctx context.Context, folder string, wanted func(name string) bool) error {
	dir, err := tree.Find(ctx, b.Writer, b.Parent, folder)
	if err != nil {
		return err
	}

	for e, err := range tree.Entries(ctx, b.Writer, dir) {
		if err != nil {
			return err
		}
		if !wanted(e.Name) {
			continue
		}
		if err := b.checkIntact(ctx, e); err != nil {
			return err
		}

		b.put(path.Join(folder, e.Name), &node{Entry: *e})
	}

	return nil
}

// OpenAhead implements [workload.Builder].
func (b *Builder) OpenAhead(ctx context.Context, at string) (io.ReadCloser, error) {
	file, err := tree.Find(ctx, b.Writer, b.Ahead, at)
	if err != nil {
		return nil, err
	}

	return b.Files.Open(ctx, file.ObjectID), nil
}

// checkIntact returns an error unless the storage has an entry with all below it.
func (b *Builder) checkIntact(ctx context.Context, e *tree.Entry) error {
	if !b.IsIntact(ctx, e.ObjectID) {
		return fmt.Errorf("%w: the storage lacks data of %s", backup.ErrCorrupt, e.Name)
	}
	if !e.Mode().IsDir() {
		b.Meter.AddUnchanged(e.FileSize)
		return nil
	}

	for child, err := range tree.Entries(ctx, b.Writer, e) {
		if err == nil {
			err = b.checkIntact(ctx, child)
		}
		if err != nil {
			return err
		}
	}

	return nil
}
