package sandbox

import (
	"context"
	"fmt"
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
				err = fmt.Errorf("the node's scratch folder %s has room for only %s; "+
					"set backup.scratch_dir in its configuration to a folder on a larger disk",
					s.dir, bytesize.Format(int64(first.Bavail-blocks)*first.Bsize))
			}
		}
		if err != nil {
			cancel(fmt.Errorf("%w: %w", ErrUnable, err))
		}
	}()

	return ctx, func() { cancel(nil) }
}
