package source

import (
	"context"
	"slices"

	"bcm/agent/backup/kopia/tree"

	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"
)

// known has the entries of a directory in an earlier snapshot.
type known struct {
	names   []string // sorted
	entries []*tree.Entry
}

// take returns the entry with a name and forgets it: each one is needed once, and in a large
// directory they use much memory.
func (k *known) take(name string) *tree.Entry {
	i, found := slices.BinarySearch(k.names, name)
	if !found {
		return nil
	}

	e := k.entries[i]
	k.entries[i] = nil
	return e
}

// earlier returns the entries with the path of a node in earlier snapshots.
func (s *reader) earlier(n *diskNode) []*tree.Entry {
	in := s.known
	if n.in != nil {
		in = n.in.known
	}

	var found []*tree.Entry
	for _, k := range in {
		if e := k.take(n.name); e != nil {
			found = append(found, e)
		}
	}

	return found
}

// read returns the entries of a directory in earlier snapshots. Unreadable directories are
// skipped, so their files are read again.
func (s *reader) read(ctx context.Context, earlier []*tree.Entry) []*known {
	var all []*known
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

		k := &known{make([]string, len(entries)), entries}
		for i, e := range entries {
			k.names[i] = e.Name
		}

		all = append(all, k)
	}

	return all
}
