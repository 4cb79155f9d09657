package manifests

import (
	"context"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/manifest"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
)

const givenUpType, givenUpLabel = "bcm-given-up", "snapshot"

// GiveUp records in the repository that a snapshot lacks data for good. It is for those that the state doesn't know.
func GiveUp(ctx context.Context, w repo.RepositoryWriter, id manifest.ID) error {
	labels := map[string]string{manifest.TypeLabelKey: givenUpType, givenUpLabel: string(id)}
	_, err := w.PutManifest(ctx, labels, struct{}{})

	return err
}

// GivenUp returns the snapshots of [GiveUp].
func GivenUp(ctx context.Context, rep repo.Repository) (ids []backup.SnapshotID, _ error) {
	records, err := rep.FindManifests(ctx, map[string]string{manifest.TypeLabelKey: givenUpType})
	for _, r := range records {
		ids = append(ids, backup.SnapshotID(r.Labels[givenUpLabel]))
	}

	return ids, provider.ClassifyRead(err)
}
