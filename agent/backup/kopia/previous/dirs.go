package previous

import (
	"context"
	"iter"
	"slices"
	"sync"

	"bcm/agent/backup/kopia/tree"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"
)

// Dirs are the versions of one directory. Pop and Forget are safe for concurrent use.
type Dirs []*version

// version is a directory in one snapshot.
type version struct {
	mu      sync.Mutex
	entries map[string]*tree.Entry // of a huge directory, only those that Load has read

	huge *hugeDir // nil if the directory is in memory
}

// Read opens the directories among the entries that a path has in earlier snapshots. It holds those
// with at most maxEntries entries in memory. Unreadable directories are skipped, so their files are
// read again.
func Read(ctx context.Context, rep repo.Repository, earlier []*tree.Entry, maxEntries int) Dirs {
	var all Dirs
	var seen []object.ID
	for _, e := range earlier {
		if e.Type != snapshot.EntryTypeDirectory || slices.Contains(seen, e.ObjectID) {
			continue
		}

		seen = append(seen, e.ObjectID)
		if v, err := readVersion(ctx, rep, e, maxEntries); err == nil {
			all = append(all, v)
		}
	}

	return slices.DeleteFunc(slices.Clone(all), all.isSuperseded)
}

func readVersion(ctx context.Context, rep repo.Repository, dir *tree.Entry, maxEntries int) (*version, error) {
	v := &version{entries: map[string]*tree.Entry{}}
	first := ""
	for e, err := range tree.Entries(ctx, rep, dir) {
		if err != nil {
			return nil, err
		}

		if len(v.entries) == 0 {
			first = e.Name
		}

		v.entries[e.Name] = e
		if len(v.entries) > maxEntries {
			from := func(name string) iter.Seq2[*tree.Entry, error] { return tree.EntriesFrom(ctx, rep, dir, name) }
			return &version{
				entries: map[string]*tree.Entry{},
				huge: &hugeDir{
					dir:   dir,
					first: first,
					from:  from,
				},
			}, nil
		}
	}

	return v, nil
}

// isSuperseded reports whether a version is a checkpoint of a huge directory, and another
// checkpoint got further. Such directories are read in the order of their names, so the first adds
// little.
func (all Dirs) isSuperseded(v *version) bool {
	return v.huge.isUnfinished() && slices.ContainsFunc(all, func(other *version) bool {
		return other.huge.isUnfinished() && other.huge.first == v.huge.first && other.huge.count() > v.huge.count()
	})
}

// HasHuge reports whether a version needs calls of [Dirs.Load].
func (all Dirs) HasHuge() bool {
	return slices.ContainsFunc(all, func(v *version) bool { return v.huge != nil })
}

// Load reads the entries with some names from the huge versions. The names must be sorted, and
// follow those of the previous call. After the first call, Pop finds only loaded names.
func (all Dirs) Load(names []string) {
	for _, v := range all {
		if v.huge == nil {
			continue
		}

		found := v.huge.read(names)

		v.mu.Lock()
		v.huge.loaded = true
		for _, e := range found {
			v.entries[e.Name] = e
		}

		v.mu.Unlock()
	}
}

// Pop returns the entries with a name and forgets them, because each is needed once.
func (all Dirs) Pop(name string) []*tree.Entry {
	var found []*tree.Entry
	for _, v := range all {
		if e := v.pop(name); e != nil {
			found = append(found, e)
		}
	}

	return found
}

func (v *version) pop(name string) *tree.Entry {
	v.mu.Lock()
	defer v.mu.Unlock()

	if v.huge != nil && !v.huge.loaded {
		return v.huge.lookup(name)
	}

	e := v.entries[name]
	delete(v.entries, name)
	return e
}

// Forget frees the entries with names that won't be popped.
func (all Dirs) Forget(names []string) {
	for _, v := range all {
		v.mu.Lock()
		for _, name := range names {
			delete(v.entries, name)
		}
		v.mu.Unlock()
	}
}

// Close ends the reading of the huge versions.
func (all Dirs) Close() {
	for _, v := range all {
		if v.huge != nil && v.huge.stop != nil {
			v.huge.stop()
		}
	}
}
