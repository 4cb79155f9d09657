package manifests

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/content"
	"github.com/kopia/kopia/repo/content/index"
	"github.com/kopia/kopia/repo/manifest"
)

// compactAt is the number of contents with manifests at which kopia joins them when it reads them.
const compactAt = 16

// entry is a manifest as kopia stores it, or the mark of its deletion.
type entry struct {
	ID       manifest.ID       `json:"id"`
	Labels   map[string]string `json:"labels"`
	Modified time.Time         `json:"modified"`
	Deleted  bool              `json:"deleted"`
	Data     json.RawMessage   `json:"data"`
}

func (e *entry) metadata() *manifest.EntryMetadata {
	return &manifest.EntryMetadata{
		ID:      e.ID,
		Length:  len(e.Data),
		Labels:  e.Labels,
		ModTime: e.Modified,
	}
}

func (e *entry) hasLabels(keys []string, labels map[string]string) bool {
	for _, key := range keys {
		own, ok := e.Labels[key]
		if !ok || own != labels[key] {
			return false
		}
	}

	return true
}

// decodedContents are all manifests of a repository at one time. They are never changed.
type decodedContents struct {
	contents map[content.ID][]*entry
	entries  map[manifest.ID]*entry
}

// Catalog returns a repository with the manifests that are flushed now. kopia would decode all of them again in each
// write session. In any doubt, and when they are due to be joined, it returns w itself.
func (c *Cache) Catalog(ctx context.Context, w repo.DirectRepository) repo.DirectRepository {
	now := c.decode(ctx, w.ContentReader())
	if now == nil {
		return w
	}

	return catalog{w, now.entries}
}

// newestEntries returns the manifests that are not deleted.
func newestEntries(contents map[content.ID][]*entry) map[manifest.ID]*entry {
	size := 0
	for _, entries := range contents {
		size += len(entries)
	}

	newest := make(map[manifest.ID]*entry, size)
	for _, entries := range contents {
		for _, e := range entries {
			other := newest[e.ID]
			if other == nil || e.Modified.After(other.Modified) {
				newest[e.ID] = e
			}
		}
	}

	maps.DeleteFunc(newest, func(_ manifest.ID, e *entry) bool { return e.Deleted })
	return newest
}

// decode reads only the contents that it doesn't know. It returns nil if kopia should read them.
func (c *Cache) decode(ctx context.Context, r content.Reader) *decodedContents {
	var ids []content.ID
	options := content.IterateOptions{Range: index.PrefixRange(manifest.ContentPrefix)}
	err := r.IterateContents(ctx, options, func(info content.Info) error {
		ids = append(ids, info.ContentID)
		return nil
	})
	if err != nil || len(ids) >= compactAt {
		return nil
	}

	last := cmp.Or(c.contents.Load(), &decodedContents{})
	isNew := func(id content.ID) bool { return last.contents[id] == nil }
	if len(ids) == len(last.contents) && !slices.ContainsFunc(ids, isNew) {
		return last
	}

	now := &decodedContents{contents: map[content.ID][]*entry{}}
	for _, id := range ids {
		if now.contents[id] = last.contents[id]; isNew(id) {
			now.contents[id], err = readEntries(ctx, r, id)
		}
		if err != nil {
			return nil
		}
	}

	now.entries = newestEntries(now.contents)
	c.contents.Store(now)

	return now
}

func readEntries(ctx context.Context, r content.Reader, id content.ID) ([]*entry, error) {
	packed, err := r.GetContent(ctx, id)
	if err != nil {
		return nil, err
	}

	text, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, err
	}

	var stored struct {
		Entries []*entry `json:"entries"`
	}
	err = json.NewDecoder(text).Decode(&stored)

	return stored.Entries, err
}

type catalog struct {
	repo.DirectRepository
	entries map[manifest.ID]*entry
}

// FindManifests implements [repo.Repository]. The labels of the results must not be changed.
func (c catalog) FindManifests(_ context.Context, labels map[string]string) (found []*manifest.EntryMetadata, _ error) {
	keys := slices.Collect(maps.Keys(labels)) // a slice is faster to go through thousands of times
	for _, e := range c.entries {
		if e.hasLabels(keys, labels) {
			found = append(found, e.metadata())
		}
	}

	slices.SortFunc(found, func(a, b *manifest.EntryMetadata) int { return a.ModTime.Compare(b.ModTime) })
	return found, nil
}

// GetManifest implements [repo.Repository].
func (c catalog) GetManifest(_ context.Context, id manifest.ID, data any) (*manifest.EntryMetadata, error) {
	e := c.entries[id]
	if e == nil {
		return nil, fmt.Errorf("manifest %s: %w", id, manifest.ErrNotFound)
	}

	return e.metadata(), json.Unmarshal(e.Data, data)
}
