package manifests

import (
	"context"
	"sync"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/manifest"
	"github.com/kopia/kopia/snapshot"
)

// CheckpointWriter is the writer with which kopia reads a source. kopia doesn't wait for a running
// checkpoint at the end, so without it a checkpoint could be saved after the complete snapshot.
type CheckpointWriter struct {
	repo.RepositoryWriter
	IsPart bool // only the latest checkpoint is kept, marked as a part

	mu       sync.Mutex
	latest   manifest.ID // of a part
	finished bool
}

// PutManifest stores a checkpoint, unless Finish was called.
func (w *CheckpointWriter) PutManifest(
	ctx context.Context,
	labels map[string]string,
	payload any,
) (manifest.ID, error) {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.finished {
		return "", nil
	}

	m, ok := payload.(*snapshot.Manifest)
	if !ok || !w.IsPart {
		return w.RepositoryWriter.PutManifest(ctx, labels, payload)
	}

	MarkAsPart(m)
	id, err := w.RepositoryWriter.PutManifest(ctx, labels, m)
	if err != nil {
		return "", err
	}

	return id, w.replace(ctx, id)
}

// Flush writes a checkpoint to the storage, unless Finish was called. Finish waits for it, because
// kopia's search for manifests misses those that are being flushed.
func (w *CheckpointWriter) Flush(ctx context.Context) error {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.finished {
		return nil
	}

	return w.RepositoryWriter.Flush(ctx)
}

// Finish ends the checkpoints, and deletes the last one of a part. Call it before saving the snapshot.
func (w *CheckpointWriter) Finish(ctx context.Context) error {
	w.mu.Lock()
	defer w.mu.Unlock()

	w.finished = true
	return w.replace(ctx, "")
}

func (w *CheckpointWriter) replace(ctx context.Context, id manifest.ID) error {
	old := w.latest
	if w.latest = id; old == "" {
		return nil
	}

	return w.DeleteManifest(ctx, old)
}
