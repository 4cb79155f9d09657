package maintenance

import (
	"maps"
	"sync"
	"time"

	"bcm/agent/storage/bucket/index"
)

// uploadMemory is how long after its start an upload may still arrive, with all its retries.
const uploadMemory = 2 * time.Hour

// uploads remembers the uploads that this node has begun. An upload can arrive in the bucket after
// it seemed to fail, and must not count as tampering.
type uploads struct {
	mu    sync.Mutex
	begun map[uint64]time.Time // by fingerprint of key and checksum
}

// AnnounceUpload records an upload, so that comparisons don't report it as tampering. The store calls it
// before it sends an object to the bucket.
func (w *Worker) AnnounceUpload(o index.Object) {
	if !index.NeedsLock(o.Name) {
		return
	}

	w.uploads.mu.Lock()
	defer w.uploads.mu.Unlock()

	if w.uploads.begun == nil {
		w.uploads.begun = map[uint64]time.Time{}
	}

	w.uploads.begun[uploadFingerprint(o)] = time.Now()
}

func uploadFingerprint(o index.Object) uint64 { return fingerprint(o.Key(), string(o.Sum[:])) }

func (u *uploads) contains(o index.Object) bool {
	u.mu.Lock()
	defer u.mu.Unlock()

	_, found := u.begun[uploadFingerprint(o)]

	return found
}

// forget drops the uploads that can no longer have been in flight when a complete comparison began.
func (u *uploads) forget(comparedAt time.Time) {
	u.mu.Lock()
	defer u.mu.Unlock()

	maps.DeleteFunc(u.begun, func(_ uint64, at time.Time) bool { return comparedAt.Sub(at) > uploadMemory })
}

func (u *uploads) all() map[uint64]time.Time {
	u.mu.Lock()
	defer u.mu.Unlock()

	return maps.Clone(u.begun)
}
