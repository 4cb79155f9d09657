package kopia

import (
	"context"
	"fmt"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/tree"
)

// lastComplete returns the latest complete snapshot, or nil.
func lastComplete(stored []*snapshot.Manifest) (last *snapshot.Manifest) {
	for _, m := range stored {
		if m.IncompleteReason == "" && (last == nil || m.StartTime.After(last.StartTime)) {
			last = m
		}
	}

	return last
}

// previousRoots returns the roots of the snapshots to continue from: the last complete one and all
// incomplete ones since, except those whose entries a join takes as they are.
func (b *backupRun) previousRoots(stored []*snapshot.Manifest) []*tree.Entry {
	last := lastComplete(stored)

	var previous []*tree.Entry
	for _, m := range stored {
		afterLast := last == nil || m.StartTime.After(last.StartTime)
		resumable := m.IncompleteReason != "" && afterLast
		joined := b.join != nil && b.join.UsesSnapshot(m.ID)
		if m.RootEntry != nil && (m == last || resumable) && !joined {
			previous = append(previous, tree.Root(m))
		}
	}

	return previous
}

// save saves the manifest and deletes those that it replaces: earlier incomplete ones, and
// those of earlier attempts of the run since the last recovery.
func (b *backupRun) save(ctx context.Context, w repo.RepositoryWriter, manifest *snapshot.Manifest) error {
	if err := w.Refresh(ctx); err != nil {
		return provider.ClassifyRead(err)
	}

	earlier, err := b.storedManifests(ctx, b.catalog(ctx))
	if err != nil {
		return err
	}
	if _, err := snapshot.SaveSnapshot(ctx, w, manifest); err != nil {
		return provider.ClassifyRead(err)
	}
	if manifest.IncompleteReason != "" {
		return nil
	}

	b.evidence.complete = backup.SnapshotID(manifest.ID)
	for _, m := range earlier {
		// A recovered cluster repeats the runs that its state shows as unfinished. The result from before the
		// recovery may be the last one with the lost data.
		isReplaced := b.isOwnSnapshot(m) && manifests.Fence(m).Epoch == b.opt.Fence.Epoch
		if m.IncompleteReason != "" || isReplaced {
			if err := w.DeleteManifest(ctx, m.ID); err != nil {
				return provider.ClassifyRead(err)
			}
		}
	}

	return nil
}

// catalog returns the repository with the manifests that it has now.
func (b *backupRun) catalog(ctx context.Context) repo.Repository {
	if b.hasCheckpoints {
		return b.evidence.index
	}

	return b.handle.manifests.Catalog(ctx, b.evidence.index)
}

// storedManifests returns the stored manifests of the same data. It returns [backup.ErrFenced] if
// one of them is from a later attempt of the run, or if this is a part and its attempt is complete.
func (b *backupRun) storedManifests(ctx context.Context, rep repo.Repository) ([]*snapshot.Manifest, error) {
	stored, err := b.handle.manifests.OfSource(ctx, rep, b.info)
	if err != nil {
		return nil, err
	}

	for _, m := range stored {
		fence := manifests.Fence(m)
		tooLate := b.isPart && m.IncompleteReason == "" && fence == b.opt.Fence
		if b.isOwnSnapshot(m) && (b.opt.Fence.Less(fence) || tooLate) {
			return nil, fmt.Errorf("%w: attempt %s of run %s",
				backup.ErrFenced, m.Tags[manifests.TagAttempt], b.opt.Run)
		}
	}

	return stored, nil
}

// isOwnSnapshot reports whether a snapshot was stored by an attempt of this run.
func (b *backupRun) isOwnSnapshot(m *snapshot.Manifest) bool {
	return b.opt.Run != "" && m.Tags[manifests.TagRun] == b.opt.Run
}
