package kopia

import (
	"context"
	"runtime"
	"runtime/metrics"
	"sync"

	kopiablob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/format"
)

// derivationLimiter wraps the storage while a repository is being opened. In repositories of older
// versions, deriving the key from the password takes 64 MiB of memory by design, so only one
// repository does it at a time. kopia derives the key between reading the format blob and the next
// blob; a storage that doesn't answer therefore doesn't block other repositories.
type derivationLimiter struct {
	kopiablob.Storage
	slot chan struct{}

	mu        sync.Mutex
	holdsSlot bool
	open      bool // the repository is open and its key is known
}

// GetBlob reads a blob. After the format blob it waits until no other repository derives its
// key.
func (d *derivationLimiter) GetBlob(
	ctx context.Context,
	id kopiablob.ID,
	offset, length int64,
	out kopiablob.OutputBuffer,
) error {
	d.releaseSlot(false)
	err := d.Storage.GetBlob(ctx, id, offset, length, out)
	if err != nil || id != format.KopiaRepositoryBlobID {
		return err
	}

	d.mu.Lock()
	defer d.mu.Unlock()

	if d.open {
		return nil
	}

	select {
	case d.slot <- struct{}{}:
		d.holdsSlot = true
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// releaseSlot releases the slot for the next repository. If open is set, this one won't need it
// again.
func (d *derivationLimiter) releaseSlot(open bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.open = d.open || open
	if d.holdsSlot {
		collectGarbage()
		<-d.slot
		d.holdsSlot = false
	}
}

// smallHeap is the heap size up to which a garbage collection is cheap.
const smallHeap = 256 << 20

// collectGarbage frees the memory of a key derivation before the next one needs as much. It does
// nothing if the heap is large, as that would cost more than it saves.
func collectGarbage() {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	if live[0].Value.Kind() == metrics.KindUint64 && live[0].Value.Uint64() < smallHeap {
		runtime.GC()
	}
}
