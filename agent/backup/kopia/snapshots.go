package kopia

import (
	"context"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/storage/blob"
)

// withRepository refreshes the repository and calls work with it.
func (e *Engine) withRepository(
	ctx context.Context,
	r backup.Repo,
	mode mode,
	work func(ctx context.Context, h *handle) error,
) error {
	op, inner, end := provider.Start(ctx, r, 0)
	defer end()

	inner = withLogger(blob.WithRemains(inner, mode != modeWritable), e.opt.Log)
	h, err := e.acquire(inner, r, mode)
	if err != nil {
		return err
	}
	defer e.release(h)

	if err := work(inner, h); err != nil {
		if failure := op.Err(); failure != nil {
			return failure
		}
		return provider.ClassifyRead(err)
	}

	return nil
}

// Snapshots returns the snapshots that match the filter, oldest first.
func (e *Engine) Snapshots(ctx context.Context, r backup.Repo, f backup.Filter) ([]backup.Snapshot, error) {
	var found []backup.Snapshot
	err := e.withRepository(ctx, r, modeCached, func(ctx context.Context, h *handle) error {
		all, err := manifests.All(ctx, h.rep)
		for _, m := range all {
			if s := manifests.Describe(m); f.Match(s) {
				found = append(found, s)
			}
		}

		return err
	})

	return found, err
}
