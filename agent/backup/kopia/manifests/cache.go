package manifests

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/manifest"
	"github.com/kopia/kopia/snapshot"
)

// Cache keeps the decoded manifests of a repository: a frequent task has thousands. They never change, and the index
// still says which of them exist. It is safe for concurrent use.
type Cache struct {
	bySource sync.Map // the complete snapshots
	contents atomic.Pointer[decodedContents]
}

type decoded = map[manifest.ID]*snapshot.Manifest

// OfSource returns the manifests of one client and task. The complete ones must not be changed.
func (c *Cache) OfSource(
	ctx context.Context, rep repo.Repository, info snapshot.SourceInfo,
) ([]*snapshot.Manifest, error) {
	ids, err := listIDs(ctx, rep, &info)
	if err != nil {
		return nil, err
	}

	cached, _ := c.bySource.Load(info)
	known, _ := cached.(decoded)
	all, err := loadAll(ctx, rep, ids, known)

	known = make(decoded, len(all))
	for _, m := range all {
		if m.IncompleteReason == "" {
			known[m.ID] = m
		}
	}

	c.bySource.Store(info, known)
	return all, err
}
