package kopia

import (
	"context"
	"testing"

	"github.com/kopia/kopia/repo"

	"bcm/agent/backup/kopia/manifests"
)

// kopia's last checkpoint may still run while the snapshot is saved. Each of its steps could make
// the flush of that snapshot ineffective.
func TestLateCheckpointIsRefused(t *testing.T) {
	newRepository(t, Options{}).write(func(ctx context.Context, direct repo.RepositoryWriter) error {
		w := &manifests.CheckpointWriter{RepositoryWriter: direct}
		labels := map[string]string{"type": "test"}

		id, err := w.PutManifest(ctx, labels, "early")
		noError(t, err)
		noError(t, w.Finish(ctx))

		refusals := map[string]error{"delete": w.DeleteManifest(ctx, id), "flush": w.Flush(ctx)}
		_, refusals["put"] = w.PutManifest(ctx, labels, "late")
		_, refusals["find"] = w.FindManifests(ctx, labels)
		_, refusals["get"] = w.GetManifest(ctx, id, new(string))

		for step, err := range refusals {
			if err == nil {
				t.Errorf("%s after Finish has succeeded, want an error", step)
			}
		}

		return nil
	})
}
