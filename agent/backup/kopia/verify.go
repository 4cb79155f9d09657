package kopia

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/kopia/kopia/repo"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/verify"
	"bcm/agent/storage/blob"
)

// Verify checks the key, and reads snapshots from the disks and buckets that keep them.
func (e *Engine) Verify(
	ctx context.Context,
	r backup.Repo,
	o backup.VerifyOptions,
	ev backup.Events,
) (backup.VerifyReport, error) {
	ctx = withOwnHandle(blob.FromMedium(ctx))
	_, inner, end := provider.Start(ctx, r, 0)
	defer end()

	// If the repository has two keys, verify the snapshots that the remaining key opens.
	found, err := e.inspect(withLogger(inner, e.opt.Log), r, modeUncached)
	if err == nil {
		defer e.release(found.handle)
	} else if !errors.Is(err, backup.ErrOtherKey) {
		return backup.VerifyReport{}, err
	}

	return e.verifySnapshots(ctx, r, o, ev)
}

func (e *Engine) verifySnapshots(
	ctx context.Context,
	r backup.Repo,
	o backup.VerifyOptions,
	ev backup.Events,
) (report backup.VerifyReport, err error) {
	err = e.verify(ctx, r, o, ev, func(ctx context.Context, rep repo.DirectRepository, req verify.Request) (err error) {
		report, err = verify.Run(ctx, rep, req)
		return err
	})

	return report, err
}

// VerifyPart reads the data of a part of a divided verification.
func (e *Engine) VerifyPart(
	ctx context.Context,
	r backup.Repo,
	o backup.VerifyOptions,
	part backup.Part,
	ev backup.Events,
) (result backup.PartResult, err error) {
	ctx = blob.FromMedium(ctx)
	err = e.verify(ctx, r, o, ev, func(ctx context.Context, rep repo.DirectRepository, req verify.Request) (err error) {
		result, err = verify.RunPart(ctx, rep, req, part)
		return err
	})

	result.Number = part.Number
	return result, err
}

// verify calls work with a repository that has no cached data.
func (e *Engine) verify(
	ctx context.Context,
	r backup.Repo,
	o backup.VerifyOptions,
	ev backup.Events,
	work func(context.Context, repo.DirectRepository, verify.Request) error,
) error {
	if o.Percent < 0 || o.Percent > 100 {
		return fmt.Errorf("can't verify %v percent of the data", o.Percent)
	}

	return e.withRepository(ctx, r, modeUncached, func(ctx context.Context, h *handle) error {
		ctx = blob.WithRemains(ctx, false) // it must name all backups that need a damaged pack
		meter := backup.NewMeter(verify.Phase, ev)
		defer meter.Stop()

		h.store.DropCache()
		// This comes first: the storage no longer lists a pack that has turned out to be damaged.
		damaged, err := e.readBack(ctx, h, o.Trash, meter)
		if err != nil {
			return err
		}

		err = work(ctx, h.rep, verify.Request{
			Options: o,
			Workers: e.workers(),
			Batch:   e.opt.HugeFolder,
			Meter:   meter,
		})

		if err == nil && len(damaged) > 0 {
			err = fmt.Errorf("%w: pack %s can't be read", backup.ErrCorrupt, damaged[0])
		}

		// Reads that failed because the storage is gone don't count as damage, but nothing was verified.
		return cmp.Or(err, provider.OperationOf(ctx).Err())
	})
}
