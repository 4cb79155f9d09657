package fsm

import "slices"

// Nodes before format 14 neither write nor read deletion lists. After a prune in which one of them has a
// part, the copies get a [TrimBounded] instead.

// UnderstandLists reports whether the managers and all given nodes know deletion lists.
func (t *Tables) UnderstandLists(nodes ...string) bool {
	return !t.ReplaysBefore(14) && !slices.ContainsFunc(nodes, func(id string) bool {
		n, ok := t.Nodes.Get(id)
		return ok && n.Predates(14)
	})
}

// MissesUnlistedPrune reports whether a secondary copy has yet to follow such a prune.
func (c Replica) MissesUnlistedPrune() bool {
	prunedAt := c.t.PrimaryCopy(c.Volume).PrunedAt
	return !c.IsPrimary() && prunedAt != 0 && prunedAt >= c.TrimmedAt
}

// NeedsBoundedTrim reports whether it may do that now.
func (c Replica) NeedsBoundedTrim() bool { return c.MissesUnlistedPrune() && c.mayTrim() }

// HasOnlyListedPrunes reports whether lists name all blobs of a copy that prunes have deleted.
func (c Replica) HasOnlyListedPrunes() bool {
	return c.t.UnderstandLists(c.Volume.Storages...) && !c.MissesUnlistedPrune() && c.Untrimmed == 0
}
