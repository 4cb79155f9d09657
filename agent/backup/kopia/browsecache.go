package kopia

import (
	"context"
	"errors"
	"path"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/tree"
)

// browseCache has what a mount needs again for each range that it reads. Snapshots never change.
type browseCache struct {
	entries *lru.Cache[pathKey, location]
	lists   *lru.Cache[object.ID, *sharedList]
}

type pathKey struct {
	snapshot backup.SnapshotID
	path     string
}

// location is an entry with its place in a snapshot.
type location struct {
	*tree.Entry
	manifest *snapshot.Manifest
	inside   string
}

func (l location) child(e *tree.Entry) location {
	return location{e, l.manifest, path.Join(l.inside, e.Name)}
}

// sharedList lets concurrent readers wait for one of them to load the list.
type sharedList struct {
	mu   sync.Mutex
	list *tree.ChunkList
}

func newBrowseCache() (c browseCache) {
	c.entries, _ = lru.New[pathKey, location](2048) // fails only without a size
	c.lists, _ = lru.New[object.ID, *sharedList](32)
	return c
}

// mayReuseKey marks the context of an operation that accepts the indexes of [Options.IndexLifetime].
type mayReuseKey struct{}

func (e *Engine) reusing(ctx context.Context) context.Context {
	if e.opt.IndexLifetime <= 0 {
		return ctx
	}
	return context.WithValue(ctx, mayReuseKey{}, true)
}

func mayReuse(ctx context.Context) bool { return ctx.Value(mayReuseKey{}) != nil }

func (e *Engine) mayReuseIndexes(ctx context.Context, h *handle) bool {
	at := h.refreshedAt.Load()
	return mayReuse(ctx) && at != nil && time.Since(*at) < e.opt.IndexLifetime
}

// mayBeOutdated reports whether newer indexes might cure an error: a backup may be new, or a prune has moved data.
func (e *Engine) mayBeOutdated(err error) bool {
	return e.opt.IndexLifetime > 0 && (errors.Is(err, backup.ErrNotFound) || errors.Is(err, backup.ErrCorrupt) ||
		errors.Is(err, backup.ErrNoRepository))
}

// browse is like [Engine.withRepository], but tries recent indexes first.
func (e *Engine) browse(ctx context.Context, r backup.Repo, work func(context.Context, *handle) error) error {
	err := e.withRepository(e.reusing(ctx), r, modeCached, work)
	if e.mayBeOutdated(err) {
		err = e.withRepository(ctx, r, modeCached, work)
	}
	return err
}

func (e *Engine) locate(ctx context.Context, r backup.Repo, id backup.SnapshotID, at string) (l location, err error) {
	err = e.browse(ctx, r, func(ctx context.Context, h *handle) (err error) {
		l, err = h.locate(ctx, id, at)
		return err
	})

	return l, err
}

func (h *handle) locate(ctx context.Context, id backup.SnapshotID, at string) (l location, err error) {
	l, ok := h.entries.Get(pathKey{id, at})
	if ok && mayReuse(ctx) {
		return l, nil
	}

	if l.manifest, err = manifests.LoadComplete(ctx, h.rep, id); err != nil {
		return l, err
	}
	if l.Entry, l.inside, err = manifests.Locate(ctx, h.rep, l.manifest, at); err == nil {
		h.entries.Add(pathKey{id, at}, l)
	}

	return l, err
}

// openContent opens a file. That of an image keeps its list of chunks for the next reader.
func (h *handle) openContent(ctx context.Context, files *tree.FileReader, e *tree.Entry) (_ *tree.File, err error) {
	const minSize = 32 << 20
	id, hasList := e.ObjectID.IndexObjectID()
	if !hasList || e.FileSize < minSize || !mayReuse(ctx) {
		return files.Open(ctx, e.ObjectID), nil
	}

	shared := new(sharedList)
	if known, ok, _ := h.lists.PeekOrAdd(id, shared); ok {
		shared = known
		h.lists.Get(id) // counts as a use
	}

	shared.mu.Lock()
	defer shared.mu.Unlock()

	if shared.list == nil {
		if shared.list, err = files.LoadChunkList(ctx, id, h.cacheDir); err != nil {
			return nil, err
		}
	}

	return files.OpenList(ctx, shared.list), nil
}
