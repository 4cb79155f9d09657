package kopia

import (
	"context"
	"fmt"
	"slices"
	"time"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/tree"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/content"
	"github.com/kopia/kopia/repo/maintenance"
	"github.com/kopia/kopia/snapshot"
	"github.com/kopia/kopia/snapshot/snapshotmaintenance"
)

// maxSkew is the maximum difference between the clocks of this node and the storage. Both
// decide what is old enough to be deleted.
const maxSkew = 5 * time.Minute

// Prune deletes data that no snapshot uses any more.
func (e *Engine) Prune(
	ctx context.Context,
	r backup.Repo,
	l backup.Lease,
	ev backup.Events,
	expected ...backup.SnapshotID,
) (backup.PruneStats, error) {
	return e.prune(ctx, r, l, ev, maintenance.SafetyFull, expected...)
}

func (e *Engine) prune(
	ctx context.Context,
	r backup.Repo,
	l backup.Lease,
	ev backup.Events,
	safety maintenance.SafetyParameters,
	expected ...backup.SnapshotID,
) (backup.PruneStats, error) {
	var stats backup.PruneStats
	if l == nil {
		return stats, fmt.Errorf("%w: there is no lease", backup.ErrLeaseLost)
	}

	err := e.withRepository(ctx, r, modeWritable, func(ctx context.Context, h *handle) error {
		op := provider.OperationOf(ctx)
		if err := op.UseLease(l); err != nil {
			return err
		}

		// kopia skips unreadable snapshots and would then delete their data. So make sure that
		// all can be read.
		all, err := manifests.All(ctx, h.rep)
		if err != nil {
			return err
		}
		if err := checkExpected(all, expected); err != nil {
			return err
		}

		skew, err := h.store.Skew(ctx)
		if err != nil {
			return err
		}
		if skew > maxSkew {
			return fmt.Errorf("%w: the node and the storage differ by %v, more than the allowed %v",
				backup.ErrClock, skew, maxSkew)
		}

		meter := backup.NewMeter("prune", ev)
		defer meter.Stop()

		err = repo.DirectWriteSession(
			ctx,
			h.rep,
			repo.WriteSessionOptions{Purpose: "prune", OnUpload: meter.AddUploaded},
			func(ctx context.Context, w repo.DirectRepositoryWriter) error {
				lost, err := lostPacks(ctx, w, content.IterateOptions{IncludeDeleted: true})
				if err != nil {
					return err
				}

				sliced := tree.SliceDirectories(w)
				err = snapshotmaintenance.Run(ctx, maintenanceWriter{sliced, lost}, maintenance.ModeFull, true, safety)
				if err != nil {
					return err
				}

				return forgetLost(ctx, h, w)
			},
		)

		stats.Deleted, stats.TooYoung = op.Deletions()
		return classifyWrite(ctx, err)
	})

	return stats, err
}

// checkExpected returns an error if a snapshot is missing.
func checkExpected(all []*snapshot.Manifest, expected []backup.SnapshotID) error {
	for _, id := range expected {
		if !slices.ContainsFunc(all, func(m *snapshot.Manifest) bool { return backup.SnapshotID(m.ID) == id }) {
			return fmt.Errorf(
				"%w: snapshot %s of a backup is missing, so no data was deleted; "+
					"read the repository as it was earlier, or delete that backup",
				backup.ErrCorrupt, id)
		}
	}

	return nil
}
