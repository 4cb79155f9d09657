package placement

import (
	"slices"

	"bcm/fsm"
)

// drawbacks rank a storage for a copy. The gravest comes first, and the storage with the lowest values wins.
type drawbacks [8]int

func (d drawbacks) compare(other drawbacks) int { return slices.Compare(d[:], other[:]) }

func oneIf(is bool) int {
	if is {
		return 1
	}
	return 0
}

// pickStorages chooses at most n storages in addition to those taken. Every new copy, replacement, volume and
// stripe gets its storages here.
func (c *Chooser) pickStorages(w wish, req requirements, n int) (won []string) {
	w.taken = slices.Clone(w.taken)
	for len(won) < n {
		best := c.bestStorage(w, &req)
		if best == nil {
			break
		}

		w.taken, won = append(w.taken, best), append(won, best.ID)
	}

	return won
}

// bestStorage returns the suitable storage with the least drawbacks, nil if none is suitable. Of equals, it takes
// a present storage of the volume, or else the least burdened one.
func (c *Chooser) bestStorage(w wish, req *requirements) *fsm.Node {
	var best []*fsm.Node
	var least drawbacks
	consider := func(one *candidate) {
		if !c.isSuitable(one, w, req) {
			return
		}

		switch d := c.drawbacksOfNew(one.node, w, req); {
		case best == nil || d.compare(least) < 0:
			best, least = append(best[:0], one.node), d
		case d == least:
			best = append(best, one.node)
		}
	}

	for _, id := range w.current {
		if i := slices.Index(c.storages.hashes, hashOf(id)); i >= 0 {
			consider(&c.storages.all[i])
		}
	}
	if best != nil && least == (drawbacks{}) {
		return best[0]
	}

	for i := range c.storages.all {
		consider(&c.storages.all[i])
	}

	switch {
	case best == nil:
		return nil
	case len(best) == 1 || slices.Contains(w.current, best[0].ID):
		return best[0]
	}

	return c.leastBurdened(w, best)
}

func (c *Chooser) isSuitable(one *candidate, w wish, req *requirements) bool {
	isApart := req.spread == "" || req.sameDomain(w.taken, one.node) == nil
	return isApart && one.isEligible(w, req) && c.accommodates(w.volume, one.node, tight)
}

// drawbacksOfNew ranks a storage for the next copy.
func (c *Chooser) drawbacksOfNew(n *fsm.Node, w wish, req *requirements) drawbacks {
	lock, kin := lostLock(c.v, req.locks, w.taken), closestKinship(w.taken, n)
	needsNear := len(w.near) > 0 && !slices.ContainsFunc(w.taken, w.near.has)
	isNear := w.near.has(n) && (!fsm.IsVolumeFull(n) || slices.Contains(w.current, n.ID))

	return drawbacks{
		oneIf(lock != nil && !locksAsWell(c.v, n, lock)),
		oneIf(kin > 0),
		oneIf(c.fitOf(w.volume, n) != roomy || len(w.taken) == 0 && n.InBucket()),
		closestKinship(w.sources, n),
		oneIf(req.sameDomain(w.taken, n) != nil),
		oneIf(needsNear && !isNear),
		oneIf(c.storages.hasBuckets && n.InBucket() != prefersBucket(w.taken)),
		kin,
	}
}

// strongest returns the position of the present copy that adds most to the chosen ones; of equals, the first.
func (c *Chooser) strongest(r *fsm.Repository, chosen, candidates []*fsm.Node) int {
	if len(candidates) < 2 {
		return 0
	}

	rank := func(n *fsm.Node) drawbacks {
		return drawbacks{
			oneIf(lacksRoom(c.v, r, n)),
			oneIf(!addsMachine(chosen, n)),
			oneIf(c.isUnfinished(r, n.ID)),
			oneIf(lostLock(c.v, []*fsm.Node{n}, chosen) == nil),
			oneIf(!n.InBucket() || hasBucket(chosen)),
			oneIf(!addsSite(chosen, n)),
			oneIf(!c.readerSites(r).gains(chosen, n)),
		}
	}

	best := slices.MinFunc(candidates, func(a, b *fsm.Node) int { return rank(a).compare(rank(b)) })
	return slices.Index(candidates, best)
}

// isUnfinished reports whether a storage is still fetching its first copy, other than for a move. An older copy
// may look the same after a change of the primary, so the storage must also be newer than all whole copies.
func (c *Chooser) isUnfinished(r *fsm.Repository, storage string) bool {
	if r.StartedMove().To != "" || lackingBytes(c.v, r, storage) == 0 {
		return false
	}

	arrival := c.v.UsageOf(r.ID, storage).MovedHere
	return !slices.Contains(r.Storages, storage) || !slices.ContainsFunc(c.v.Copies(r), func(one fsm.Replica) bool {
		return (one.IsPrimary() || one.AsOf != 0) && !one.Usage.MovedHere.Less(arrival)
	})
}

// correction returns a storage that should replace a secondary copy which has no room or shares a machine, "" if
// there is none. nodes are all storages of the volume.
func (c *Chooser) correction(r *fsm.Repository, req requirements, nodes, stay []*fsm.Node) string {
	for _, weak := range slices.Backward(stay) {
		if weak.ID == r.Primary() || len(r.Moves) > 0 {
			continue
		}

		others, isFull := without(stay, weak), lacksRoom(c.v, r, weak)
		if !isFull && addsMachine(others, weak) || !c.v.PrimaryCopy(r).IsAvailable() || !c.isSound(r) {
			continue
		}

		req.locks = nodes
		req.accepts = func(n *fsm.Node) bool {
			// A working copy is no reason to fill a disk, or to begin paying for a bucket.
			helps := isFull || addsMachine(others, n) && !n.InBucket() && c.accommodates(r, n, roomy)
			return helps && !slices.Contains(nodes, n) && c.improves(r, &req, nodes, stay, n)
		}
		if n := c.bestStorage(c.wishFor(r, others), &req); n != nil {
			return n.ID
		}
	}

	return ""
}

// improves reports whether a further storage would keep its place, and no protection would be lost.
func (c *Chooser) improves(r *fsm.Repository, req *requirements, nodes, stay []*fsm.Node, n *fsm.Node) bool {
	after := c.staying(r, append(slices.Clone(nodes), n), req, map[string]string{})
	before := slices.DeleteFunc(slices.Clone(stay), func(one *fsm.Node) bool { return c.isHopeless(r, one) })

	return slices.Contains(after, n) && len(after) == len(stay) &&
		Weakening(c.v, r.ID, idsOf(before), idsOf(after)) == ""
}

// isHopeless reports whether a storage has no room to finish its first copy, which protects nothing so far.
func (c *Chooser) isHopeless(r *fsm.Repository, n *fsm.Node) bool {
	return lacksRoom(c.v, r, n) && !c.v.HasCopy(r, n.ID) && c.v.PrimaryCopy(r).IsAvailable() && c.isSound(r)
}

func idsOf(nodes []*fsm.Node) (ids []string) {
	for _, n := range nodes {
		ids = append(ids, n.ID)
	}
	return ids
}
