package kopia

import (
	"context"
	"runtime"

	"github.com/kopia/kopia/repo"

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
	req := restore.Request{Snapshot: id, Path: at, Target: t}
	return runRestore(ctx, e, r, req, ev, restoreAnyKind)
}

// RestorePart restores a part of a divided restore.
func (e *Engine) RestorePart(
	ctx context.Context,
	r backup.Repo,
	id backup.SnapshotID,
	at string,
	t backup.Target,
	part backup.Part,
	ev backup.Events,
) (backup.PartResult, error) {
	run := func(ctx context.Context, rep repo.DirectRepository, req restore.Request) (backup.PartResult, error) {
		return restore.RunPart(ctx, rep, req, part)
	}

	result, err := runRestore(ctx, e, r, restore.Request{Snapshot: id, Path: at, Target: t}, ev, run)
	result.Number = part.Number

	return result, err
}

// runRestore completes a request and calls run with the open repository.
func runRestore[T any](
	ctx context.Context,
	e *Engine,
	r backup.Repo,
	req restore.Request,
	ev backup.Events,
	run func(context.Context, repo.DirectRepository, restore.Request) (T, error),
) (T, error) {
	req.Writers = e.workers()
	req.HugeFolder, req.TempDir = e.opt.HugeFolder, r.CacheDir
	req.ClaimInterval, req.BatchFiles = e.opt.claimInterval, e.opt.restoreBatch
	req.Meter = backup.NewMeter(req.Phase(), ev)
	defer req.Meter.Stop()

	return runAbandonable(ctx, e, "target", func() (result T, err error) {
		err = e.withRepository(ctx, r, modeUncached, func(ctx context.Context, h *handle) (err error) {
			if req.Target.DryRun || req.Target.Exact {
				h.store.DropCache() // cached data would hide damage
			}

			result, err = run(ctx, h.rep, req)
			return err
		})

		return result, err
	})
}

// workers returns how many files a restore or a verification reads at once.
func (e *Engine) workers() int { return max(minWorkers, e.opt.Parallel, runtime.NumCPU()) }
