package kopia

import (
	"cmp"
	"context"
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/tree"
)

// History returns the versions of a path in the snapshots.
// If snapshots are missing, it returns the versions in the others, and [backup.ErrNotFound].
func (e *Engine) History(
	ctx context.Context,
	r backup.Repo,
	ids []backup.SnapshotID,
	at string,
) ([]backup.Version, error) {
	var all []backup.Version
	var missing error
	err := e.withRepository(ctx, r, modeCached, func(ctx context.Context, h *handle) error {
		defer e.fetchRootsAhead(ctx, h.rep, ids)()

		t := &pathSearch{rep: h.rep, known: map[lookup]*tree.Entry{}}
		found, err := t.findAll(ctx, ids, at)
		if err != nil {
			return err
		}

		missing = t.missing
		indexOf := map[matchKey]int{}
		for n, id := range ids {
			entry := found[n].entry
			if entry == nil {
				continue
			}

			s := matchKey{object: entry.ObjectID, modified: entry.Modified().UnixNano()}
			i, ok := indexOf[s]
			if !ok {
				i = len(all)
				indexOf[s] = i
				all = append(all, backup.Version{
					Entry:  toEntry(entry),
					Object: entry.ObjectID.String(),
					Path:   found[n].path,
				})
			}

			all[i].Snapshots = append(all[i].Snapshots, id)
		}

		return nil
	})

	return all, cmp.Or(err, missing)
}

// pathSearch looks up one path in many snapshots. Equal directories have equal IDs, so each
// combination of a directory and the rest of the path is looked up once.
type pathSearch struct {
	rep   repo.Repository
	known map[lookup]*tree.Entry // nil if the path doesn't exist there

	missing error // of a snapshot that the repository lacks

	last    object.ID // the directory read last; the next lookup often starts with it
	listing *tree.Listing
}

// lookup is a directory and the rest of the path below it.
type lookup struct {
	dir  object.ID
	rest string
}

// sighting is the result of a lookup in one snapshot.
type sighting struct {
	side
	entry *tree.Entry // nil if there is none
	path  string      // by which it was found
}

// findAll looks up a path in each snapshot. Snapshots with other source paths have the same file in
// another place, so those without the path are searched for what it was on the client.
func (t *pathSearch) findAll(ctx context.Context, ids []backup.SnapshotID, at string) ([]sighting, error) {
	all := make([]sighting, len(ids))
	var originals []string

	for i, id := range ids {
		m, err := manifests.LoadComplete(ctx, t.rep, id)
		if errors.Is(err, backup.ErrNotFound) {
			t.missing = err
			continue
		}
		if err != nil {
			return nil, err
		}

		s := &all[i]
		s.side = side{m, sourceOrigins(m)}
		if err := t.findFirst(ctx, s, manifests.CandidatePaths(m, at)); err != nil {
			return nil, err
		}

		original := s.origins.Of(s.path).Original
		if s.entry != nil && original != "" && !slices.Contains(originals, original) {
			originals = append(originals, original)
		}

		s.path = at
	}

	for i := range all {
		for _, original := range originals {
			if err := t.findFirst(ctx, &all[i], []string{all[i].origins.PathOf(original)}); err != nil {
				return nil, err
			}
		}
	}

	return all, nil
}

// findFirst tries paths until the sighting has an entry.
func (t *pathSearch) findFirst(ctx context.Context, s *sighting, paths []string) (err error) {
	for _, at := range paths {
		if s.entry == nil && err == nil && at != "" {
			s.path = path.Clean("/" + at)
			s.entry, err = t.descend(ctx, tree.Root(s.manifest), s.path[1:])
		}
	}

	return err
}

func (t *pathSearch) descend(ctx context.Context, dir *tree.Entry, rest string) (*tree.Entry, error) {
	if rest == "" {
		return dir, nil
	}
	if dir.Type != snapshot.EntryTypeDirectory {
		return nil, nil
	}

	key := lookup{dir.ObjectID, rest}
	if e, ok := t.known[key]; ok {
		return e, nil
	}

	listing, err := t.open(ctx, dir)
	if err != nil {
		return nil, err
	}

	name, rest, _ := strings.Cut(rest, "/")
	found, err := listing.Lookup(name)
	if found != nil {
		found, err = t.descend(ctx, found, rest)
	}
	if err != nil {
		return nil, err
	}

	t.known[key] = found
	return found, nil
}

// open opens a directory. It keeps the last one open.
func (t *pathSearch) open(ctx context.Context, dir *tree.Entry) (_ *tree.Listing, err error) {
	if t.listing == nil || t.last != dir.ObjectID {
		t.last = dir.ObjectID
		t.listing, err = tree.Open(ctx, t.rep, dir)
	}
	return t.listing, err
}
