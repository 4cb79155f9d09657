package provider

import (
	"context"
	"sync"
	"time"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"
)

// firstFlush is the number of bytes after which [FlushEarly] flushes for the first time.
const firstFlush = 2 << 20

// CheckpointInterval returns how often an attempt saves the list of the files that it has stored.
// The more often a backup was interrupted, the shorter the interval, down to a fifth.
func CheckpointInterval(usual time.Duration, attempt int32) time.Duration {
	return usual / time.Duration(min(max(attempt, 1), 5))
}

// FlushEarly returns a writer for a backup that is likely to be interrupted. The next attempt only
// finds data that was flushed, and a machine may never stay awake until a checkpoint, or even for a
// whole pack. The writer flushes after a few MiB and then at growing distances, so that long
// attempts write few small packs. uploaded returns the bytes sent to the storage so far.
func FlushEarly(w repo.RepositoryWriter, uploaded func() int64) repo.RepositoryWriter {
	return &flusher{
		RepositoryWriter: w,
		uploaded:         uploaded,
		flushEveryBytes:  firstFlush,
	}
}

type flusher struct {
	repo.RepositoryWriter
	uploaded func() int64

	mu              sync.Mutex // held during a flush, so that other writers wait for it
	flushEveryBytes int64      // bytes between flushes
	pending         int64      // bytes since the last flush
	flushed         int64      // the value of uploaded after the last flush
}

func (f *flusher) NewObjectWriter(ctx context.Context, o object.WriterOptions) object.Writer {
	return countedWriter{
		Writer: f.RepositoryWriter.NewObjectWriter(ctx, o),
		count:  func(n int) error { return f.count(ctx, n) },
	}
}

// count adds written bytes, and flushes if there are enough.
func (f *flusher) count(ctx context.Context, n int) error {
	f.mu.Lock()
	defer f.mu.Unlock()

	if f.pending += int64(n); f.pending < f.flushEveryBytes {
		return nil
	}

	f.pending = 0

	err := f.Flush(ctx)
	if now := f.uploaded(); now > f.flushed { // no upload means that the repository had all the data
		f.flushed = now
		f.flushEveryBytes += f.flushEveryBytes / 4
	}

	return err
}

type countedWriter struct {
	object.Writer
	count func(n int) error
}

func (w countedWriter) Write(p []byte) (int, error) {
	n, err := w.Writer.Write(p)
	if err != nil {
		return n, err
	}

	return n, w.count(n)
}
