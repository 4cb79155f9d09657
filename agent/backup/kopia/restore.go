package kopia

import (
	"context"
	"errors"
	"runtime"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/restore"
)

// minWorkers is the minimum number of files restored or verified at once. Both wait for the network
// more than for the CPU.
const minWorkers = 8

// Restore restores a file, or the content of a directory, to the target directory.
func (e *Engine) Restore(
	ctx context.Context,
	r backup.Repo,
	id backup.SnapshotID,
	at string,
	t backup.Target,
	ev backup.Events,
) (backup.RestoreStats, error) {
	phase := "restore"
	if t.DryRun {
		phase = "dry run"
	}

	meter := backup.NewMeter(phase, ev)
	defer meter.Stop()

	return runAbandonable(ctx, e, "target", func() (backup.RestoreStats, error) {
		return e.restore(ctx, r, id, at, t, meter)
	})
}

// restore does the work of Restore. It returns only when everything has stopped.
func (e *Engine) restore(
	ctx context.Context,
	r backup.Repo,
	id backup.SnapshotID,
	at string,
	t backup.Target,
	meter *backup.Meter,
) (backup.RestoreStats, error) {
	var stats backup.RestoreStats
	err := e.withRepository(ctx, r, modeUncached, func(ctx context.Context, h *handle) error {
		var err error
		stats, err = restore.Run(ctx, h.rep, restore.Request{
			Snapshot: id,
			Path:     at,
			Target:   t,
			Writers:  e.workers(),
			Meter:    meter,
		})

		return err
	})

	return stats, err
}

// RestorePart restores a part of a divided restore.
func (e *Engine) RestorePart(
	context.Context, backup.Repo, backup.SnapshotID, string, backup.Target, backup.Part, backup.Events,
) (backup.PartResult, error) {
	return backup.PartResult{}, errors.ErrUnsupported
}

// workers returns how many files a restore or a verification reads at once.
func (e *Engine) workers() int { return max(minWorkers, e.opt.Parallel, runtime.NumCPU()) }
