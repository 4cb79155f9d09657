package kopia

import (
	"context"
	"errors"
	"maps"
	"path"
	"slices"
	"strings"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/tree"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"
)

// selectParts returns what to restore and the target directory of each part.
func selectParts(ctx context.Context, h *handle, id backup.SnapshotID, at string, t backup.Target) ([]restorePart, error) {
	m, err := complete(ctx, h.rep, id)
	if err != nil {
		return nil, err
	}
	root, err := tree.RootWithAttributes(ctx, h.rep, m)
	if err != nil {
		return nil, err
	}
	p, err := picked(ctx, h, root, at, t)
	if errors.Is(err, backup.ErrNotFound) { // some paths are those on the client
		if at, t.Only, err = locateAll(ctx, h.rep, m, at, t.Only); err == nil {
			p, err = picked(ctx, h, root, at, t)
		}
	}
	if err != nil {
		return nil, err
	}
	if t.Origin {
		return partsByOrigin(ctx, h.rep, m, p, t)
	}

	part := restorePart{pick: p, to: t, inside: tree.DiskPath(at)}
	if p.entry.Type != snapshot.EntryTypeDirectory && !t.Scratch {
		part.parent, err = tree.Find(ctx, h.rep, root, path.Dir(path.Clean("/"+at)))
	}
	return []restorePart{part}, err
}

// picked selects the entries to restore. For a restore to the origin, the selection starts at
// the root, which has one entry for each source path.
func picked(ctx context.Context, h *handle, root *tree.Entry, at string, t backup.Target) (*pick, error) {
	if !t.Origin {
		return choose(ctx, h.rep, root, at, t.Only)
	}
	only := []string{at}
	if len(t.Only) > 0 {
		only = nil
		for _, sub := range t.Only {
			only = append(only, path.Join(at, sub))
		}
	}
	if strings.Trim(at, "/") == "" {
		only = t.Only
	}
	return choose(ctx, h.rep, root, "/", only)
}

// pick is the selected part of an entry: all of it, or only some paths below it.
type pick struct {
	entry *tree.Entry
	below map[string]*pick // by name; nil selects everything
}

// choose selects the entry at a path, or only some paths below it. All of them must exist.
func choose(ctx context.Context, rep repo.Repository, root *tree.Entry, path string, only []string) (*pick, error) {
	entry, err := tree.Find(ctx, rep, root, path)
	if err != nil || len(only) == 0 {
		return &pick{entry: entry}, err
	}
	some := &pick{entry: entry, below: map[string]*pick{}}
	for _, sub := range only {
		if err := some.add(ctx, rep, sub); err != nil {
			return nil, err
		}
	}
	return some, nil
}

// add selects another path below.
func (p *pick) add(ctx context.Context, rep repo.Repository, path string) error {
	at := p
	for part := range strings.SplitSeq(path, "/") {
		if part == "" {
			continue
		}
		next, ok := at.below[part]
		if ok && next.below == nil {
			return nil // everything in it is selected already
		}
		if !ok {
			entry, err := tree.Find(ctx, rep, at.entry, part)
			if err != nil {
				return err
			}
			next = &pick{entry: entry, below: map[string]*pick{}}
			at.below[part] = next
		}
		at = next
	}
	at.below = nil
	return nil
}

// parts returns the selected entries directly below, sorted by name.
func (p *pick) parts(ctx context.Context, rep repo.Repository) ([]*pick, error) {
	if p.below != nil {
		var some []*pick
		for _, name := range slices.Sorted(maps.Keys(p.below)) {
			some = append(some, p.below[name])
		}
		return some, nil
	}
	entries, err := tree.ReadDir(ctx, rep, p.entry)
	if err != nil {
		return nil, err
	}
	all := make([]*pick, len(entries))
	for i, e := range entries {
		all[i] = &pick{entry: e}
	}
	return all, nil
}

// size returns the number of selected files and of other entries, and the total size.
func (p *pick) size() (files, others, bytes int64) {
	if p.below == nil {
		return size(p.entry)
	}
	others = 1 // the directory
	for _, b := range p.below {
		f, o, n := b.size()
		files, others, bytes = files+f, others+o, bytes+n
	}
	return files, others, bytes
}

// size returns the number of files and of other entries in an entry, including itself, and
// their total size.
func size(entry *tree.Entry) (files, others, bytes int64) {
	if sum := entry.DirSummary; sum != nil {
		return sum.TotalFileCount, sum.TotalSymlinkCount + sum.TotalDirCount, sum.TotalFileSize
	}
	if entry.Type == snapshot.EntryTypeFile {
		return 1, 0, entry.FileSize
	}
	return 0, 1, 0
}

// restorePart is the part of a restore that goes to one directory.
type restorePart struct {
	pick *pick
	to   backup.Target
	name string // new name of a single file or link; empty for its own name

	inside string      // its path in the snapshot, with the names on disk
	parent *tree.Entry // of a single file or link that doesn't return to its origin
}
