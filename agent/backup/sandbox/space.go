package sandbox

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/bytesize"
)

const watchInterval = 20 * time.Millisecond

// WatchSpace returns a context that ends with [ErrUnable] before the disk is full: at a fifth of its size, or at
// half of what is free now if that is less. The size of a backup can't tell, because images have holes.
func (s *Sandbox) WatchSpace(ctx context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)

	var first syscall.Statfs_t
	err := syscall.Statfs(s.dir, &first)
	blocks, files := min(first.Blocks/5, first.Bavail/2), min(first.Files/5, first.Ffree/2)

	go func() {
		for now := first; err == nil && backoff.Sleep(ctx, watchInterval) == nil; {
			err = syscall.Statfs(s.dir, &now)
			if now.Bavail < blocks || now.Ffree < files {
				err = fmt.Errorf("the node's scratch folder has room for only %s; mount a larger disk there",
					bytesize.Format(int64(first.Bavail-blocks)*first.Bsize))
			}
		}
		if err != nil {
			cancel(fmt.Errorf("%w: %w", ErrUnable, err))
		}
	}()

	return ctx, func() { cancel(nil) }
}

// Empty removes all that is in a folder, also below folders without write permission.
func Empty(dir string) error {
	root, err := os.OpenRoot(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer root.Close() //nolint:errcheck // nothing was written

	for range 3 { // a killed process may still finish a write
		if err = removeEntries(root); err == nil {
			break
		}

		_ = fs.WalkDir(root.FS(), ".", func(path string, d fs.DirEntry, err error) error {
			if err == nil && d.IsDir() {
				_ = root.Chmod(path, 0o700) // the next removal reports it
			}
			return nil
		})
	}

	return err
}

func removeEntries(root *os.Root) error {
	entries, err := fs.ReadDir(root.FS(), ".")
	for _, e := range entries {
		err = errors.Join(err, root.RemoveAll(e.Name()))
	}
	return err
}
