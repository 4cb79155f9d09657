package manifests

import (
	"bytes"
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
	return &manifest.EntryMetadata{ID: e.ID, Length: len(e.Data), Labels: e.Labels, ModTime: e.Modified}
}

func (e *entry) hasLabels(keys []string, labels map[string]string) bool {
	for _, key := range keys {
		if own, ok := e.Labels[key]; !ok || own != labels[key] {
			return false
		}
	}

	return true
}

type decodedContents map[content.ID][]*entry

// Catalog returns a repository with the manifests that are flushed now. kopia would decode all of them again in each
// write session. In any doubt, and when they are due to be joined, it returns w itself.
func (c *Cache) Catalog(ctx context.Context, w repo.DirectRepository) repo.DirectRepository {
	contents, ok := c.decode(ctx, w.ContentReader())
	if !ok {
		return w
	}

	size := 0
	for _, entries := range contents {
		size += len(entries)
	}

	newest := make(map[manifest.ID]*entry, size)
	for _, entries := range contents {
		for _, e := range entries {
			if other := newest[e.ID]; other == nil || e.Modified.After(other.Modified) {
				newest[e.ID] = e
			}
		}
	}

	maps.DeleteFunc(newest, func(_ manifest.ID, e *entry) bool { return e.Deleted })
	return catalog{w, newest}
}

// decode returns all contents with manifests, and reads only those that it doesn't know.
func (c *Cache) decode(ctx context.Context, r content.Reader) (all decodedContents, ok bool) {
	var ids []content.ID
	options := content.IterateOptions{Range: index.PrefixRange(manifest.ContentPrefix)}
	err := r.IterateContents(ctx, options, func(info content.Info) error {
		ids = append(ids, info.ContentID)
		return nil
	})
	if err != nil || len(ids) >= compactAt {
		return nil, false
	}

	var known decodedContents
	if last := c.contents.Load(); last != nil {
		known = *last
	}

	all = decodedContents{}
	for _, id := range ids {
		if all[id] = known[id]; all[id] != nil {
			continue
		}
		if all[id], err = readEntries(ctx, r, id); err != nil {
			return nil, false
		}
	}

	c.contents.Store(&all)
	return all, true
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
