package manifests

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/manifest"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup/kopia/provider"
)

// Delete deletes snapshots, whatever the clocks of their writers were. kopia ignores a deletion
// that is dated before the snapshot, so Delete dates each one after it.
func Delete(ctx context.Context, w repo.DirectRepositoryWriter, snapshots []*snapshot.Manifest) error {
	var date time.Time
	m, err := manifest.NewManager(ctx, w.ContentManager(), manifest.ManagerOptions{
		TimeNow:                 func() time.Time { return date },
		AutoCompactionThreshold: math.MaxInt, // the writer's own manager compacts
	}, nil)
	if err != nil {
		return err
	}

	for _, s := range snapshots {
		entry, err := m.GetMetadata(ctx, s.ID)
		if errors.Is(err, manifest.ErrNotFound) {
			continue // another node was faster
		}
		if err != nil {
			return provider.ClassifyRead(err)
		}

		if date = w.Time(); !date.After(entry.ModTime) {
			date = entry.ModTime.Add(time.Second)
		}
		if err := m.Delete(ctx, s.ID); err != nil {
			return provider.ClassifyRead(err)
		}
	}

	if err := m.Flush(ctx); err != nil {
		return err
	}

	return w.Flush(ctx)
}
