package restore

import (
	"context"
	"sync/atomic"

	"golang.org/x/sync/semaphore"

	"bcm/agent/backup/kopia/target"
)

// spareRoom lets writers take turns on a nearly full disk. A file takes room twice from when its replacement is
// begun until the batch is committed. A nil value sets no limit.
type spareRoom struct {
	bytes   int64
	largest int64 // of the replaced files
	batch   *target.Batch

	free    *semaphore.Weighted
	waiting atomic.Int64
}

// reserve waits until a file may be written.
func (s *spareRoom) reserve(ctx context.Context, f *target.File) (release func(), err error) {
	if s == nil || !f.Replaces {
		return func() {}, nil
	}

	n := min(f.Size+target.BlockSize, s.bytes)
	if !s.free.TryAcquire(n) {
		s.waiting.Add(1)
		defer s.waiting.Add(-1)

		if err := s.batch.Commit(); err != nil {
			return nil, err
		}
		if s.free.Acquire(ctx, n) != nil {
			return nil, context.Cause(ctx)
		}
	}

	return func() { s.free.Release(n) }, nil
}

// commitIfAwaited frees the room of the replaced files if another writer waits for it.
func (s *spareRoom) commitIfAwaited() error {
	if s == nil || s.waiting.Load() == 0 {
		return nil
	}
	return s.batch.Commit()
}

// sufficesFor reports whether so many writers can work without taking turns.
func (s *spareRoom) sufficesFor(writers int) bool {
	return s == nil || s.largest <= s.bytes/int64(writers)
}
