package verify

import (
	"context"
	"slices"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/tree"
)

// loadSnapshots returns the given snapshots, or all complete ones. Each has a root.
func loadSnapshots(ctx context.Context, rep repo.Repository, ids []backup.SnapshotID) ([]*snapshot.Manifest, error) {
	if len(ids) == 0 {
		all, err := manifests.All(ctx, rep)
		if err != nil {
			return nil, err
		}

		for _, m := range all {
			if m.IncompleteReason == "" {
				ids = append(ids, backup.SnapshotID(m.ID))
			}
		}
	}

	var snapshots []*snapshot.Manifest
	for _, id := range slices.Compact(slices.Sorted(slices.Values(ids))) {
		m, err := manifests.LoadComplete(ctx, rep, id)
		if err != nil {
			return nil, err
		}
		snapshots = append(snapshots, m)
	}

	return snapshots, nil
}

// totalSize returns the sum of the files and bytes of snapshots.
func totalSize(snapshots []*snapshot.Manifest) (files, bytes int64) {
	for _, m := range snapshots {
		n, _, size := tree.Root(m).TreeSize()
		files += n
		bytes += size
	}

	return files, bytes
}

// describeOthers describes the snapshots that are not among the known ones.
func describeOthers(all []*snapshot.Manifest, known []backup.SnapshotID) (others []backup.Snapshot) {
	known = slices.Sorted(slices.Values(known))
	for _, m := range all {
		if _, isKnown := slices.BinarySearch(known, backup.SnapshotID(m.ID)); !isKnown {
			others = append(others, manifests.Describe(m))
		}
	}

	return others
}
