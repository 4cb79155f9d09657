package kopia

import (
	"context"
	"errors"
	"path"
	"strings"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/tree"

	"github.com/kopia/kopia/snapshot"
)

// selectParts returns what to restore and the target directory of each part.
func selectParts(
	ctx context.Context,
	h *handle,
	id backup.SnapshotID,
	at string,
	t backup.Target,
) ([]restorePart, error) {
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

	part := restorePart{
		pick:   p,
		to:     t,
		inside: tree.DiskPath(at),
	}
	if p.Entry.Type != snapshot.EntryTypeDirectory && !t.Scratch {
		part.parent, err = tree.Find(ctx, h.rep, root, path.Dir(path.Clean("/"+at)))
	}

	return []restorePart{part}, err
}

// picked selects the entries to restore. For a restore to the origin, the selection starts at
// the root, which has one entry for each source path.
func picked(ctx context.Context, h *handle, root *tree.Entry, at string, t backup.Target) (*tree.Selection, error) {
	if !t.Origin {
		return tree.Select(ctx, h.rep, root, at, t.Only)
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

	return tree.Select(ctx, h.rep, root, "/", only)
}

// restorePart is the part of a restore that goes to one directory.
type restorePart struct {
	pick *tree.Selection
	to   backup.Target
	name string // new name of a single file or link; empty for its own name

	inside string      // its path in the snapshot, with the names on disk
	parent *tree.Entry // of a single file or link that doesn't return to its origin
}
