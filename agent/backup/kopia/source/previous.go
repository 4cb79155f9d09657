package source

import (
	"context"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup/kopia/tree"
)

// loadPrevious loads the entries that a directory has in earlier snapshots.
func (s *reader) loadPrevious(ctx context.Context, d *dirNode) {
	d.previous = s.previousRoots
	if d.rel != "." {
		d.previous = readPreviousVersions(ctx, s.writer, s.earlierFolders(d), s.HugeFolder)
	}

	d.pathChanged = d.parent != nil && d.parent.pathChanged
	for _, v := range d.previous {
		changed := !v.modified.Equal(d.modified)
		if changed && d.hasVagueIdentity() {
			v.dropTwins()
		}

		d.pathChanged = d.pathChanged || changed
	}
}

// earlierFolders returns the entries of earlier snapshots that a directory may have been.
func (s *reader) earlierFolders(d *dirNode) []*tree.Entry {
	earlier := s.previousEntries(&d.diskNode)
	if in := d.parent; in != nil {
		vanished := in.vanished.candidates(d.modified)
		if len(vanished) > 0 && vanished[0].Modified().Equal(d.modified) && d.hasVagueIdentity() {
			earlier = nil // the vanished folder may have taken this name
		}

		var formerNames []*tree.Entry
		if len(earlier) < len(in.previous) {
			formerNames = vanished
		}

		earlier = append(earlier, formerNames...)
		d.mayBeRenamed = in.mayBeRenamed || len(formerNames) > 0
	}

	return earlier
}

// previousEntries returns the entries with the path of a node in earlier snapshots.
func (s *reader) previousEntries(n *diskNode) []*tree.Entry {
	if n.parent == nil {
		return s.previousRoots.Pop(n.name)
	}
	return n.parent.previous.Pop(n.name)
}

// previousVersions are the versions that one directory has in earlier snapshots. A backup looks there
// for files that haven't changed. Pop and Forget are safe for concurrent use.
type previousVersions []*dirVersion

// dirVersion is a directory in one earlier snapshot.
type dirVersion struct {
	modified time.Time

	mu      sync.Mutex
	entries map[string]*tree.Entry // of a huge directory, only those that Load has read

	huge *hugeVersion // nil if the directory is in memory
}

// readPreviousVersions opens the directories among the entries that a path has in earlier snapshots. It
// holds those with at most maxEntries entries in memory. Unreadable directories are skipped, so their
// files are read again.
func readPreviousVersions(
	ctx context.Context, rep repo.Repository, earlier []*tree.Entry, maxEntries int,
) previousVersions {
	var all previousVersions
	var seen []object.ID
	for _, e := range earlier {
		if e.Type != snapshot.EntryTypeDirectory || slices.Contains(seen, e.ObjectID) {
			continue
		}

		seen = append(seen, e.ObjectID)
		if v, err := readVersion(ctx, rep, e, maxEntries); err == nil {
			v.modified = e.Modified()
			all = append(all, v)
		}
	}

	return slices.DeleteFunc(slices.Clone(all), all.isSuperseded)
}

func readVersion(ctx context.Context, rep repo.Repository, dir *tree.Entry, maxEntries int) (*dirVersion, error) {
	v := &dirVersion{entries: map[string]*tree.Entry{}}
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
			return &dirVersion{
				entries: map[string]*tree.Entry{},
				huge: &hugeVersion{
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
func (all previousVersions) isSuperseded(v *dirVersion) bool {
	return v.huge.isUnfinished() && slices.ContainsFunc(all, func(other *dirVersion) bool {
		return other.huge.isUnfinished() && other.huge.first == v.huge.first && other.huge.count() > v.huge.count()
	})
}

// HasHuge reports whether a version needs calls of [previousVersions.Load].
func (all previousVersions) HasHuge() bool {
	return slices.ContainsFunc(all, func(v *dirVersion) bool { return v.huge != nil })
}

// Load reads the entries with some names from the huge versions. The names must be sorted, and
// follow those of the previous call. After the first call, Pop finds only loaded names.
func (all previousVersions) Load(names []string) {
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
func (all previousVersions) Pop(name string) []*tree.Entry {
	var found []*tree.Entry
	for _, v := range all {
		if e := v.pop(name); e != nil {
			found = append(found, e)
		}
	}

	return found
}

func (v *dirVersion) pop(name string) *tree.Entry {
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
func (all previousVersions) Forget(names []string) {
	for _, v := range all {
		v.mu.Lock()
		for _, name := range names {
			delete(v.entries, name)
		}
		v.mu.Unlock()
	}
}

// Close ends the reading of the huge versions.
func (all previousVersions) Close() {
	for _, v := range all {
		if v.huge != nil && v.huge.stop != nil {
			v.huge.stop()
		}
	}
}

// hugeVersion reads a version that is too large for the memory. It reads it once, in the order of its
// names. A read error ends it early.
type hugeVersion struct {
	dir    *tree.Entry
	first  string // its first name
	from   func(name string) iter.Seq2[*tree.Entry, error]
	loaded bool

	next    func() (*tree.Entry, error, bool) // nil until a name can be in the directory
	stop    func()
	current *tree.Entry // nil at the end
}

// read returns the entries with some sorted names.
func (h *hugeVersion) read(names []string) []*tree.Entry {
	var found []*tree.Entry
	for _, name := range names {
		if name < h.first {
			continue
		}

		if h.next == nil {
			h.next, h.stop = iter.Pull2(h.from(name))
			h.current, _, _ = h.next()
		}

		for h.current != nil && h.current.Name < name {
			h.current, _, _ = h.next()
		}

		if h.current != nil && h.current.Name == name {
			found = append(found, h.current)
		}
	}

	return found
}

// lookup searches for one name. It returns nil if there is no such entry or it can't be read.
func (h *hugeVersion) lookup(name string) *tree.Entry {
	if name < h.first {
		return nil
	}

	for e, err := range h.from(name) {
		if err == nil && e.Name == name {
			return e
		}
		break
	}

	return nil
}

// isUnfinished reports whether a checkpoint or a cancelled backup has stored the directory. It is
// false for nil.
func (h *hugeVersion) isUnfinished() bool {
	return h != nil && h.dir.DirSummary != nil && h.dir.DirSummary.IncompleteReason != ""
}

// count returns the number of entries in the directory and below.
func (h *hugeVersion) count() int64 {
	files, others, _ := h.dir.TreeSize()
	return files + others
}
