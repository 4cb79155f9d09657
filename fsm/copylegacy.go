package fsm

import (
	"slices"

	"bcm/fsm/table"
)

// Nodes before [ContentsSince] neither write nor read deletion lists. After a prune in which one of them has a
// part, the copies get a [TrimBounded] instead.

// UntrimmedSince is the first version of the stored formats with [LegacyCopy.Untrimmed].
const UntrimmedSince = 11

// LegacyCopy has the fields of a copy that only older versions need.
type LegacyCopy struct {
	PrunedAt  table.Time `cbor:"pruned_at,omitempty"`  // primary: the end of the last such prune
	TrimmedAt table.Time `cbor:"trimmed_at,omitempty"` // secondary: when it last followed them
	// Untrimmed counts the blobs that it has kept then, because the source may have lost them.
	Untrimmed int64 `cbor:"untrimmed,omitempty" since:"11"`

	// The size after the last job, for storages that don't report it.
	Blobs int64 `cbor:"blobs,omitempty"`
	Bytes int64 `cbor:"bytes,omitempty"`

	// Like [Repository.LostFrom], after a rollback of the primary.
	LostFrom table.Time `cbor:"lost_from,omitempty" since:"2"`
	LostTo   table.Time `cbor:"lost_to,omitempty" since:"2"`
}

// UnderstandLists reports whether the managers and all given nodes know deletion lists.
func (t *Tables) UnderstandLists(nodes ...string) bool {
	return t.Version() >= ContentsSince && !slices.ContainsFunc(nodes, func(id string) bool {
		n, ok := t.Nodes.Get(id)
		return ok && n.Understands < ContentsSince
	})
}

// MissesUnlistedPrune reports whether a secondary copy has yet to follow such a prune.
func (c Copy) MissesUnlistedPrune() bool {
	prunedAt := c.t.PrimaryCopy(c.Volume).PrunedAt
	return !c.IsPrimary() && prunedAt != 0 && prunedAt >= c.TrimmedAt
}

// NeedsBoundedTrim reports whether it may do that now.
func (c Copy) NeedsBoundedTrim() bool { return c.MissesUnlistedPrune() && c.mayTrim() }

// HasOnlyListedPrunes reports whether lists name all blobs of a copy that prunes have deleted.
func (c Copy) HasOnlyListedPrunes() bool {
	return c.t.UnderstandLists(c.Volume.Storages...) && !c.MissesUnlistedPrune() && c.Untrimmed == 0
}
