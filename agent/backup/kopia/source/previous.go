package source

import (
	"context"

	"bcm/agent/backup/kopia/previous"
	"bcm/agent/backup/kopia/tree"
)

// loadPrevious loads the entries that a directory has in earlier snapshots.
func (s *reader) loadPrevious(ctx context.Context, d *dirNode) {
	if d.rel == "." {
		d.previous = s.previousRoots
	} else {
		d.previous = previous.Read(ctx, s.writer, s.previousEntries(&d.diskNode), s.HugeFolder)
	}
}

// previousEntries returns the entries with the path of a node in earlier snapshots.
func (s *reader) previousEntries(n *diskNode) []*tree.Entry {
	if n.parent == nil {
		return s.previousRoots.Pop(n.name)
	}
	return n.parent.previous.Pop(n.name)
}
