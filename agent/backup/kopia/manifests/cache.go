package manifests

import (
	"context"
	"slices"
	"sync"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/content"
	"github.com/kopia/kopia/repo/content/index"
	"github.com/kopia/kopia/repo/manifest"
	"github.com/kopia/kopia/snapshot"
)

// Cache keeps the decoded manifests of complete snapshots: a frequent task has thousands. They never change, and
// the repository still says which of them exist. It is safe for concurrent use.
type Cache struct{ bySource sync.Map }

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

// Revision identifies all manifests of a repository without reading them. It is nil if that fails.
type Revision []string

// RevisionOf returns the present revision. Manifests that a writer has not flushed don't change it.
func RevisionOf(ctx context.Context, rep repo.DirectRepository) (r Revision) {
	options := content.IterateOptions{Range: index.PrefixRange(manifest.ContentPrefix)}
	err := rep.ContentReader().IterateContents(ctx, options, func(c content.Info) error {
		r = append(r, c.ContentID.String())
		return nil
	})
	if slices.Sort(r); err != nil {
		return nil
	}

	return r
}

// Is reports whether two revisions are known to be the same.
func (r Revision) Is(other Revision) bool { return r != nil && slices.Equal(r, other) }
