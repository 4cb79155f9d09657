package kopia

import (
	"context"
	"slices"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/storage/blob"
)

// Forget deletes snapshots.
func (e *Engine) Forget(ctx context.Context, r backup.Repo, ids ...backup.SnapshotID) ([]backup.SnapshotID, error) {
	ctx = provider.OnlyAddingIndexes(blob.WithPurpose(ctx, blob.Deleting))

	var deleted []backup.SnapshotID
	err := e.withRepository(ctx, r, modeWritable, func(ctx context.Context, h *handle) error {
		all, err := manifests.All(ctx, h.rep)
		if err != nil {
			return err
		}

		var unwanted []*snapshot.Manifest
		for _, m := range all {
			if id := backup.SnapshotID(m.ID); slices.Contains(ids, id) {
				unwanted, deleted = append(unwanted, m), append(deleted, id)
			}
		}

		return classifyWrite(ctx, repo.DirectWriteSession(ctx, h.rep, repo.WriteSessionOptions{Purpose: "forget"},
			func(ctx context.Context, w repo.DirectRepositoryWriter) error {
				return manifests.Delete(ctx, w, unwanted)
			}))
	})
	if err != nil {
		return nil, err
	}

	return deleted, nil
}
