package kopia

import (
	"context"
	"encoding/binary"
	"slices"
	"sync/atomic"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/content"
)

// maxSetSize limits a [contentSet] to 32 MiB.
const maxSetSize = 4 << 20

// contentSet remembers the contents of files during a pass over the index. Asking it is much faster
// than asking each index blob. It may lack contents, so only a positive answer counts.
//
// It has the first 64 bits of each id, in the order of the index. Ids are keyed hashes, so nobody can
// make two of them agree.
type contentSet []uint64

// add adds a content, unless it is marked as deleted or the set is nil.
func (s *contentSet) add(c content.Info) {
	key, ok := setKey(c.ContentID)
	if ok && s != nil && !c.Deleted && len(*s) < maxSetSize {
		*s = append(*s, key)
	}
}

func (s *contentSet) has(id content.ID) bool {
	key, ok := setKey(id)
	_, found := slices.BinarySearch(*s, key)

	return ok && found
}

// setKey returns the key of a content of a file. Those of directories and lists of blocks have a prefix.
func setKey(id content.ID) (key uint64, ok bool) {
	hash := id.Hash()
	if id.HasPrefix() || len(hash) < 8 {
		return 0, false
	}

	return binary.BigEndian.Uint64(hash), true
}

// lookupsBeforePass is how many contents a backup looks up one by one before a pass over all of them pays off.
const lookupsBeforePass = 2000

// intactContents is a [contentSet] that a small backup does without. It is safe for concurrent use.
type intactContents struct {
	set     atomic.Pointer[contentSet]
	lookups atomic.Int64
}

// has reports whether a content is known to be in the index. c may be nil.
func (c *intactContents) has(ctx context.Context, rep repo.DirectRepository, id content.ID) bool {
	if c == nil {
		return false
	}

	if c.set.Load() == nil && c.lookups.Add(1) == lookupsBeforePass {
		var indexed contentSet
		if _, err := packsOfContents(ctx, rep, content.IterateOptions{}, &indexed); err == nil {
			slices.Sort(indexed) // the backup's own new contents come first
			c.set.Store(&indexed)
		}
	}

	set := c.set.Load()
	return set != nil && set.has(id)
}
