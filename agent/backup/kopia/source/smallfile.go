package source

import (
	"context"

	"github.com/kopia/kopia/repo/object"
)

// minWriterMemory is the memory that reading even the smallest file needs.
const minWriterMemory = 256 << 10

// reserveMemory waits until there is memory for reading a file. It returns the function that frees
// the memory.
func (l *readLimits) reserveMemory(ctx context.Context, size int64) (free func(), err error) {
	if !l.hasRemote {
		return func() {}, nil
	}

	needed := min(max(size, minWriterMemory), writerMemory)
	if l.memory.Acquire(ctx, needed) != nil {
		return nil, context.Cause(ctx)
	}

	return func() { l.memory.Release(needed) }, nil
}

// storeSmall stores an open file that is one of many being read at once. Only a few of them write to
// the repository at the same time, because each write may fill a pack and hold it until the storage
// has taken it.
func (s *reader) storeSmall(ctx context.Context, file openFile, size int64) (object.ID, int64, error) {
	options := FileOptions(file.splitter)
	options.AsyncWrites = 0

	out := limitedWriter{s.writer.NewObjectWriter(ctx, options), s.limits.writes}
	defer func() { _ = out.Close() }()

	n, err := s.copyExpecting(ctx, file.sampled(out), file.fd, -1, size)
	if err != nil {
		return object.EmptyID, n, err
	}

	id, err := out.Result()
	return id, n, err
}

// limitedWriter holds a ticket while it passes data on.
type limitedWriter struct {
	object.Writer
	writes tickets
}

func (w limitedWriter) Write(p []byte) (int, error) {
	w.writes <- struct{}{}
	defer w.writes.giveBack()

	return w.Writer.Write(p)
}

func (w limitedWriter) Result() (object.ID, error) {
	w.writes <- struct{}{}
	defer w.writes.giveBack()

	return w.Writer.Result()
}
