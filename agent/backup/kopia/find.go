package kopia

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/tree"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"
)

// maxKept limits how many entries a search keeps in memory.
const maxKept = 200_000

// Find searches snapshots for names.
func (e *Engine) Find(ctx context.Context, r backup.Repo, q backup.Query) (backup.Findings, error) {
	match, err := matcher(q.Name)
	if err != nil {
		return backup.Findings{}, err
	}

	var out backup.Findings
	err = e.inspect(ctx, r, cached, func(ctx context.Context, h *handle) error {
		s := &search{
			rep:   h.rep,
			match: match,
			known: map[object.ID]*branch{},
			seen:  map[matchKey]*backup.Found{},
			most:  q.Most,
		}
		if q.Within > 0 {
			s.until = time.Now().Add(q.Within)
		}

		err := s.all(ctx, q.Snapshots)
		out = backup.Findings{Searched: s.searched, Partial: s.partial}
		for _, f := range s.found {
			out.Found = append(out.Found, *f)
		}

		return err
	})

	return out, err
}

// matcher returns a function that reports whether a name in the repository matches the search
// text.
func matcher(wanted string) (func(string) bool, error) {
	match, err := backup.MatchName(wanted)
	return func(stored string) bool {
		name, err := tree.DiskName(stored)
		return err == nil && match(name)
	}, err
}

// search is a running search. Equal directories in different snapshots have the same ID, so
// each is read once.
type search struct {
	rep   repo.Repository
	match func(name string) bool
	until time.Time // when to stop; zero for no limit
	most  int

	known    map[object.ID]*branch // by directory; nil if it contains no match
	kept     int                   // number of entries in known
	seen     map[matchKey]*backup.Found
	found    []*backup.Found
	searched int
	partial  bool
}

// branch contains the matches in a directory and below.
type branch struct {
	hits  []*tree.Entry
	below []subdirectory
}

type subdirectory struct {
	name string
	*branch
}

// matchKey is the same for matches that count as one. Directories are compared only by path,
// because they change with everything in them.
type matchKey struct {
	path     string
	object   object.ID
	modified int64
}

// all searches the snapshots in order until the time limit.
func (s *search) all(ctx context.Context, ids []backup.SnapshotID) error {
	for _, id := range ids {
		m, err := manifests.LoadComplete(ctx, s.rep, id)
		if errors.Is(err, backup.ErrNotFound) {
			continue
		}
		if err != nil {
			return err
		}

		b, err := s.look(ctx, tree.Root(m))
		if err != nil {
			return err
		}

		begin := len(s.found)
		s.gather(b, "/", id)
		slices.SortFunc(s.found[begin:], func(a, b *backup.Found) int { return strings.Compare(a.Path, b.Path) })

		if s.partial {
			return nil
		}

		s.searched++
	}

	return nil
}

// look returns the matches in a directory and below, or only some of them if a limit is
// reached.
func (s *search) look(ctx context.Context, dir *tree.Entry) (*branch, error) {
	if b, ok := s.known[dir.ObjectID]; ok {
		return b, nil
	}

	if s.kept > maxKept || !s.until.IsZero() && time.Now().After(s.until) {
		s.partial = true
		return nil, nil
	}

	entries, err := tree.ReadDir(ctx, s.rep, dir)
	if err != nil {
		return nil, err
	}

	found := &branch{}
	for _, e := range entries {
		if s.match(e.Name) {
			found.hits = append(found.hits, e)
			s.kept++
		}

		if e.Type != snapshot.EntryTypeDirectory {
			continue
		}

		below, err := s.look(ctx, e)
		if err != nil {
			return nil, err
		}

		if below != nil {
			found.below = append(found.below, subdirectory{e.Name, below})
			s.kept++
		}
	}

	if len(found.hits)+len(found.below) == 0 {
		found = nil
	}

	if !s.partial {
		s.known[dir.ObjectID] = found
		s.kept++
	}

	return found, nil
}

// gather adds the matches of a directory to the findings.
func (s *search) gather(b *branch, dir string, in backup.SnapshotID) {
	if b == nil {
		return
	}

	for _, e := range b.hits {
		at := matchKey{path: path.Join(dir, e.Name)}
		if e.Type != snapshot.EntryTypeDirectory {
			at.object = e.ObjectID
			at.modified = e.Modified().UnixNano()
		}

		switch f := s.seen[at]; {
		case f != nil:
			f.Same++
		case s.most > 0 && len(s.found) >= s.most:
			s.partial = true
		default:
			f = &backup.Found{
				Path:  at.path,
				Entry: browsed(e),
				In:    in,
			}
			s.seen[at], s.found = f, append(s.found, f)
		}
	}

	for _, l := range b.below {
		s.gather(l.branch, path.Join(dir, l.name), in)
	}
}

// History returns the versions of a path in the snapshots.
func (e *Engine) History(
	ctx context.Context,
	r backup.Repo,
	ids []backup.SnapshotID,
	at string,
) ([]backup.Version, error) {
	var all []backup.Version
	err := e.inspect(ctx, r, cached, func(ctx context.Context, h *handle) error {
		t := &pathSearch{rep: h.rep, known: map[lookup]*tree.Entry{}}
		place := map[matchKey]int{}
		for _, id := range ids {
			entry, err := t.follow(ctx, id, at)
			if err != nil {
				return err
			}
			if entry == nil {
				continue
			}

			s := matchKey{object: entry.ObjectID, modified: entry.Modified().UnixNano()}
			i, ok := place[s]
			if !ok {
				i = len(all)
				place[s] = i
				all = append(all, backup.Version{Entry: browsed(entry), Object: entry.ObjectID.String()})
			}

			all[i].Snapshots = append(all[i].Snapshots, id)
		}

		return nil
	})

	return all, err
}

// pathSearch looks up one path in many snapshots. Equal directories have equal IDs, so each
// combination of a directory and the rest of the path is looked up once.
type pathSearch struct {
	rep   repo.Repository
	known map[lookup]*tree.Entry // nil if the path doesn't exist there

	last    object.ID // the directory read last; the next lookup often starts with it
	entries []*tree.Entry
}

// lookup is a directory and the rest of the path below it.
type lookup struct {
	dir  object.ID
	rest string
}

// follow returns the entry at the path in a snapshot, or nil if there is none.
func (t *pathSearch) follow(ctx context.Context, id backup.SnapshotID, at string) (*tree.Entry, error) {
	m, err := manifests.LoadComplete(ctx, t.rep, id)
	if errors.Is(err, backup.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	for _, way := range manifests.CandidatePaths(m, at) {
		entry, err := t.down(ctx, tree.Root(m), strings.Trim(path.Clean("/"+way), "/"))
		if entry != nil || err != nil {
			return entry, err
		}
	}

	return nil, nil
}

func (t *pathSearch) down(ctx context.Context, dir *tree.Entry, rest string) (*tree.Entry, error) {
	if rest == "" {
		return dir, nil
	}
	if dir.Type != snapshot.EntryTypeDirectory {
		return nil, nil
	}

	here := lookup{dir.ObjectID, rest}
	if e, ok := t.known[here]; ok {
		return e, nil
	}

	entries, err := t.read(ctx, dir)
	if err != nil {
		return nil, err
	}

	name, rest, _ := strings.Cut(rest, "/")
	var found *tree.Entry
	if e := tree.Named(entries, name); e != nil {
		if found, err = t.down(ctx, e, rest); err != nil {
			return nil, err
		}
	}

	t.known[here] = found
	return found, nil
}

// read returns the entries of a directory. It keeps those of the last one.
func (t *pathSearch) read(ctx context.Context, dir *tree.Entry) (entries []*tree.Entry, err error) {
	if t.entries == nil || t.last != dir.ObjectID {
		t.last = dir.ObjectID
		t.entries, err = tree.ReadDir(ctx, t.rep, dir)
	}
	return t.entries, err
}
