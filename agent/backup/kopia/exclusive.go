package kopia

import (
	"context"
	"math"
	"slices"

	"github.com/kopia/kopia/repo/maintenance"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	"bcm/fsm"
)

// pruneExclusively deletes all unused data at once; see [backup.Repo.Exclusive].
func (e *Engine) pruneExclusively(
	ctx context.Context, r backup.Repo, l backup.Lease, ev backup.Events, known []fsm.KnownBackup,
) (backup.PruneStats, error) {
	if err := e.settle(ctx, r); err != nil {
		return backup.PruneStats{}, err
	}

	// An interrupted backup needs no margin. Its checkpoints stay, and its next attempt reads the index anew.
	known = slices.DeleteFunc(slices.Clone(known), func(b fsm.KnownBackup) bool {
		return b.State == fsm.UnfinishedBackup
	})

	dropOnly := maintenance.SafetyNone
	dropOnly.RewriteMinAge = math.MaxInt64

	stats, err := e.prune(ctx, r, l, ev, dropOnly, known...)
	if err != nil || r.KeepMoved {
		return stats, err
	}

	var gained int64
	gained, stats.Unused, err = e.compact(ctx, r)
	if err != nil || gained == 0 {
		return stats, err
	}
	if hasVolumes(r) { // a copy of the indexes may rely on the replaced packs, so the next prune deletes them
		stats.Unused += gained
		return stats, nil
	}

	second, err := e.prune(ctx, r, l, ev, dropOnly, known...)
	stats.Deleted += second.Deleted

	return stats, err
}

// settle waits until no attempt that the cluster has given up can add an index any more.
func (e *Engine) settle(ctx context.Context, r backup.Repo) error {
	r.Copies = nil
	_, ctx, end := provider.Start(ctx, r, 0)
	defer end()

	store, err := provider.NewNamespace(r, e.opt.Storage, 0)
	if err != nil {
		return err
	}

	return store.Settle(ctx)
}

func hasVolumes(r backup.Repo) bool {
	if r.Volumes.Current == nil {
		return false
	}

	further, _ := r.Volumes.Current()
	return len(further) > 0
}
