package kopia

import (
	"context"
	"sync"

	"github.com/kopia/kopia/repo"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/tree"
	"bcm/internal/panics"
)

// rootsAtOnce is how many snapshots a search fetches at the same time.
const rootsAtOnce = 8

// fetchRootsAhead brings the top folders of snapshots into the cache while a search goes through them one by one. The
// pack of such a folder has the others that changed in that backup, too. The search meets any error itself.
func (e *Engine) fetchRootsAhead(ctx context.Context, rep repo.Repository, ids []backup.SnapshotID) (stop func()) {
	waiting := make(chan backup.SnapshotID, len(ids))
	for _, id := range ids[min(len(ids), 1):] {
		waiting <- id
	}
	close(waiting)

	var fetchers sync.WaitGroup
	for range min(rootsAtOnce, len(waiting)) {
		fetchers.Go(func() {
			defer panics.Recover(e.logPanic)

			for id := range waiting {
				if m, err := manifests.LoadComplete(ctx, rep, id); err == nil {
					_, _ = tree.ReadRoot(ctx, rep, tree.Root(m))
				}
			}
		})
	}

	// A cancelled read could fail the search, which may wait for the same pack.
	return func() {
		for range waiting { //nolint:revive // takes the work from the fetchers
		}
		fetchers.Wait()
	}
}
