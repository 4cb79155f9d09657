package kopia

import (
	"cmp"
	"context"
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/tree"
	"bcm/internal/filename"
)

// maxCachedEntries limits how many entries a search keeps in memory.
const maxCachedEntries = 200_000

// entriesPerLimitCheck is how often a search checks its limits within one directory.
const entriesPerLimitCheck = 10_000

// Find searches snapshots for names.
func (e *Engine) Find(ctx context.Context, r backup.Repo, q backup.Query) (backup.Findings, error) {
	match, err := matcher(q.Name)
	if err != nil {
		return backup.Findings{}, err
	}

	var out backup.Findings
	err = e.withRepository(ctx, r, modeCached, func(ctx context.Context, h *handle) error {
		defer e.fetchRootsAhead(ctx, h.rep, q.Snapshots)()

		s := &search{
			rep:        h.rep,
			match:      match,
			branches:   map[object.ID]*branch{},
			seen:       map[matchKey]*backup.Found{},
			maxResults: q.Limit,
		}
		if q.Timeout > 0 {
			s.deadline = time.Now().Add(q.Timeout)
		}

		err := s.searchSnapshots(ctx, q.Snapshots)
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
		name, err := filename.OnDisk(stored)
		return err == nil && match(name)
	}, err
}

// search is a running search. Equal directories in different snapshots have the same ID, so
// each is read once.
type search struct {
	rep        repo.Repository
	match      func(name string) bool
	deadline   time.Time // when to stop; zero for no limit
	maxResults int

	branches      map[object.ID]*branch // by directory; nil if it contains no match
	cachedEntries int                   // number of entries in branches
	seen          map[matchKey]*backup.Found
	found         []*backup.Found
	searched      int
	partial       bool
}

// branch is a node of the tree of search results: the matches in a directory and below.
type branch struct {
	matches []*tree.Entry
	subdirs []subdirectory
}

type subdirectory struct {
	name string
	*branch
}

// matchKey is the same for matches that count as one. Directories are compared only by path,
// because they change with everything in them.
type matchKey struct {
	path     string // on the client, if that is known
	object   object.ID
	modified int64
}

// searchSnapshots searches the snapshots in order until the time limit.
func (s *search) searchSnapshots(ctx context.Context, ids []backup.SnapshotID) error {
	for _, id := range ids {
		m, err := manifests.LoadComplete(ctx, s.rep, id)
		if errors.Is(err, backup.ErrNotFound) {
			continue // the others may have the file; the caller sees that this one is not counted
		}
		if err != nil {
			return err
		}

		b, err := s.searchDir(ctx, tree.Root(m))
		if err != nil {
			return err
		}

		begin := len(s.found)
		s.addFindings(b, "/", id, sourceOrigins(m))
		slices.SortFunc(s.found[begin:], func(a, b *backup.Found) int { return strings.Compare(a.Path, b.Path) })

		if s.partial {
			return nil
		}

		s.searched++
	}

	return nil
}

// searchDir returns the matches in a directory and below, or only some of them if a limit is
// reached.
func (s *search) searchDir(ctx context.Context, dir *tree.Entry) (*branch, error) {
	if b, ok := s.branches[dir.ObjectID]; ok {
		return b, nil
	}

	if s.stopAtLimit() {
		return nil, nil
	}

	found := &branch{}
	read := 0
	for e, err := range tree.Entries(ctx, s.rep, dir) {
		if err != nil {
			return nil, err
		}

		read++
		if read%entriesPerLimitCheck == 0 && s.stopAtLimit() {
			break
		}

		if s.match(e.Name) {
			found.matches = append(found.matches, e)
			s.cachedEntries++
		}

		if e.Type != snapshot.EntryTypeDirectory {
			continue
		}

		below, err := s.searchDir(ctx, e)
		if err != nil {
			return nil, err
		}

		if below != nil {
			found.subdirs = append(found.subdirs, subdirectory{e.Name, below})
			s.cachedEntries++
		}
	}

	if len(found.matches)+len(found.subdirs) == 0 {
		found = nil
	}

	if !s.partial {
		s.branches[dir.ObjectID] = found
		s.cachedEntries++
	}

	return found, nil
}

// stopAtLimit reports whether the search has used up its time or memory, and marks it as partial if
// so.
func (s *search) stopAtLimit() bool {
	timedOut := !s.deadline.IsZero() && time.Now().After(s.deadline)
	if s.cachedEntries <= maxCachedEntries && !timedOut {
		return false
	}

	s.partial = true
	return true
}

// addFindings adds the matches of a directory to the findings.
func (s *search) addFindings(b *branch, dir string, in backup.SnapshotID, origins backup.Origins) {
	if b == nil {
		return
	}

	for _, e := range b.matches {
		inside := path.Join(dir, e.Name)
		at := matchKey{path: cmp.Or(origins.Of(inside).Original, inside)}
		if e.Type != snapshot.EntryTypeDirectory {
			at.object = e.ObjectID
			at.modified = e.Modified().UnixNano()
		}

		switch f := s.seen[at]; {
		case f != nil:
			f.OtherSnapshots++
		case s.maxResults > 0 && len(s.found) >= s.maxResults:
			s.partial = true
		default:
			f = &backup.Found{
				Path:     inside,
				Entry:    toEntry(e),
				Snapshot: in,
			}

			s.seen[at] = f
			s.found = append(s.found, f)
		}
	}

	for _, l := range b.subdirs {
		s.addFindings(l.branch, path.Join(dir, l.name), in, origins)
	}
}
