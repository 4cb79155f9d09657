package disk

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/storage/blob"
)

// The kernel keeps what was written in its memory. A disk that has stored a blob wrongly would pass each check until
// the next reboot.

// maxEvictions is the number of files whose last eviction the store remembers.
const maxEvictions = 1 << 14

// dropCached is replaced only in the simulation.
var dropCached = func(f *os.File) error { return unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED) }

// evict makes the next reads of a file go to the disk. The file must be synced, as those of all blobs are.
func evict(f *os.File) error {
	if err := dropCached(f); err != nil {
		return fmt.Errorf("storage: can't bypass the kernel's cache for %s: %w", f.Name(), err)
	}

	return nil
}

// headerOnDisk evicts a blob's file, and reads its header.
func (s *Store) headerOnDisk(f *os.File) (header, error) {
	if err := evict(f); err != nil {
		return header{}, err
	}
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return header{}, err
	}

	return s.headerOf(f)
}

// Prepare implements the method of the same name of backend.Reader. It evicts the whole file, because the kernel
// may keep a part whose pages reach beyond a range.
func (b *blobFile) Prepare(ctx context.Context, _, _ int64) error {
	since := blob.MediumSince(ctx)
	last, _ := b.store.evictions.Get(b.file.Name())
	if since.IsZero() || last.After(since) {
		return nil
	}

	began := time.Now()
	if _, err := b.store.headerOnDisk(b.file); err != nil {
		return b.recheck(err)
	}

	b.store.evictions.Add(b.file.Name(), began)

	return nil
}
