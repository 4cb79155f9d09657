package manifests

import (
	"context"
	"errors"
	"sync"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/manifest"
	"github.com/kopia/kopia/snapshot"
)

// errFinished ends a checkpoint that is still running after the source was read.
var errFinished = errors.New("the checkpoint is not needed any more")

// CheckpointWriter is the writer with which kopia reads a source. kopia doesn't wait for a running
// checkpoint at the end, so this writer refuses all its work on manifests after Finish. Otherwise:
//   - the checkpoint could stay behind the complete snapshot;
//   - reading manifests could make kopia compact them. A flush during a compaction succeeds without
//     writing the index, so the complete snapshot would be lost.
type CheckpointWriter struct {
	repo.RepositoryWriter
	IsPart  bool // only the latest checkpoint is kept, marked as a part
	WasUsed bool // it has stored a checkpoint; read it after Finish

	mu       sync.Mutex
	latest   manifest.ID // of a part
	finished bool
}

// unlessFinished runs a step of a checkpoint. Finish waits for it.
func (w *CheckpointWriter) unlessFinished(step func() error) error {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.finished {
		return errFinished
	}

	return step()
}

// PutManifest stores a checkpoint.
func (w *CheckpointWriter) PutManifest(
	ctx context.Context,
	labels map[string]string,
	payload any,
) (id manifest.ID, err error) {
	m, isSnapshot := payload.(*snapshot.Manifest)
	isPart := isSnapshot && w.IsPart
	if isPart {
		MarkAsPart(m)
	}

	err = w.unlessFinished(func() (err error) {
		w.WasUsed = true
		id, err = w.RepositoryWriter.PutManifest(ctx, labels, payload)
		if err != nil || !isPart {
			return err
		}

		return w.replace(ctx, id)
	})

	return id, err
}

// FindManifests implements [repo.Repository].
func (w *CheckpointWriter) FindManifests(
	ctx context.Context,
	labels map[string]string,
) (found []*manifest.EntryMetadata, err error) {
	err = w.unlessFinished(func() (err error) {
		found, err = w.RepositoryWriter.FindManifests(ctx, labels)
		return err
	})

	return found, err
}

// GetManifest implements [repo.Repository].
func (w *CheckpointWriter) GetManifest(
	ctx context.Context,
	id manifest.ID,
	data any,
) (found *manifest.EntryMetadata, err error) {
	err = w.unlessFinished(func() (err error) {
		found, err = w.RepositoryWriter.GetManifest(ctx, id, data)
		return err
	})

	return found, err
}

// DeleteManifest implements [repo.RepositoryWriter].
func (w *CheckpointWriter) DeleteManifest(ctx context.Context, id manifest.ID) error {
	return w.unlessFinished(func() error { return w.RepositoryWriter.DeleteManifest(ctx, id) })
}

// Flush implements [repo.RepositoryWriter].
func (w *CheckpointWriter) Flush(ctx context.Context) error {
	return w.unlessFinished(func() error { return w.RepositoryWriter.Flush(ctx) })
}

// Finish ends the checkpoints, and deletes the last one of a part. Call it before saving the snapshot.
func (w *CheckpointWriter) Finish(ctx context.Context) error {
	w.mu.Lock()
	defer w.mu.Unlock()

	w.finished = true
	return w.replace(ctx, "")
}

// replace deletes the previous checkpoint of a part. The caller holds the lock.
func (w *CheckpointWriter) replace(ctx context.Context, id manifest.ID) error {
	old := w.latest
	if w.latest = id; old == "" {
		return nil
	}

	return w.RepositoryWriter.DeleteManifest(ctx, old)
}
