package source

import (
	"context"
	"slices"

	"bcm/agent/backup/kopia/tree"

	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"
)

// previousDir has the entries of a directory in an earlier snapshot.
type previousDir struct {
	names   []string // sorted
	entries []*tree.Entry
}

// pop returns the entry with a name and forgets it: each one is needed once, and in a large
// directory they use much memory.
func (k *previousDir) pop(name string) *tree.Entry {
	i, found := slices.BinarySearch(k.names, name)
	if !found {
		return nil
	}

	e := k.entries[i]
	k.entries[i] = nil
	return e
}

// previousEntries returns the entries with the path of a node in earlier snapshots.
func (s *reader) previousEntries(n *diskNode) []*tree.Entry {
	in := s.previousRoots
	if n.parent != nil {
		in = n.parent.previous
	}

	var found []*tree.Entry
	for _, k := range in {
		if e := k.pop(n.name); e != nil {
			found = append(found, e)
		}
	}

	return found
}

// readPreviousDirs returns the entries of a directory in earlier snapshots. Unreadable directories
// are skipped, so their files are read again.
func (s *reader) readPreviousDirs(ctx context.Context, earlier []*tree.Entry) []*previousDir {
	var all []*previousDir
	var seen []object.ID
	for _, e := range earlier {
		if e.Type != snapshot.EntryTypeDirectory || slices.Contains(seen, e.ObjectID) {
			continue
		}

		seen = append(seen, e.ObjectID)
		entries, err := tree.ReadDir(ctx, s.writer, e)
		if err != nil {
			continue
		}

		k := &previousDir{make([]string, len(entries)), entries}
		for i, e := range entries {
			k.names[i] = e.Name
		}

		all = append(all, k)
	}

	return all
}
