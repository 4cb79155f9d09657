package plan

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/command"
)

// taker is a node that may get parts of a run in this pass.
type taker struct {
	node   string
	reader *fsm.Reader // nil unless the node is an active reader
	held   int         // parts, including those of this pass
}

// distribute gives the queued parts to idle readers first, then to new ones, and then to busy
// readers as their next part.
func (r *dividedRun) distribute() {
	before := len(r.cmds)

	// All backups of a source together stay within the limit, but none is kept from running.
	room := r.d.Limit - 1
	if r.d.Backup != nil {
		room = min(room, r.d.Requested.Limit()-1-r.readersOfOtherRuns())
	}

	takers := r.keepReaders(room)
	newcomers := r.newcomers()
	room -= r.d.Helpers()

	var unserved []*taker // nodes that would take a part if there were one
	for _, t := range takers {
		if t.held == 0 && !r.give(t, takers) {
			unserved = append(unserved, t)
		}
	}

	for _, t := range newcomers {
		if t.node != r.d.Node {
			if room <= 0 {
				break
			}
			room--
		}

		if r.give(t, takers) {
			takers = append(takers, t)
			r.countHelper(r.d, t.node, 1)
		} else {
			unserved = append(unserved, t)
		}
	}

	r.giveNextParts(takers)
	r.recallParts(takers, unserved)

	if len(r.cmds) == before {
		r.handleIdleness(takers)
	}
}

// keepReaders returns the active readers that get further parts. The others leave after their
// current one. room is how many helpers the run may have.
func (r *dividedRun) keepReaders(room int) (takers []*taker) {
	for _, reader := range r.d.ActiveReaders() {
		stays := reader.Node == r.d.Node
		if !stays && room > 0 && r.isCandidate(reader.Node) {
			n, _ := r.v.Nodes.Get(reader.Node)
			if stays = r.freeSlots(n) >= 0; stays {
				room--
			}
		}

		switch {
		case stays:
			takers = append(takers, &taker{reader.Node, reader, len(reader.Held)})
		case len(reader.Held) == 0:
			r.endReader(reader, "")
		case len(reader.Held) == fsm.MaxHeldParts:
			r.recall(r.part(reader.Held[1]))
		}
	}

	return takers
}

// newcomers returns the nodes that could become readers now: the coordinator, then those that have
// read parts before, then those at the coordinator's site, and among equals the least busy.
func (r *dividedRun) newcomers() (all []*taker) {
	if r.d.Pending() == 0 {
		return nil
	}

	site := ""
	if n, ok := r.v.Nodes.Get(r.d.Node); ok {
		site = n.Site
	}

	rank := func(n *fsm.Node) int {
		switch reader := r.d.Reader(n.ID); {
		case reader != nil && reader.Parts > 0:
			return 0
		case n.Site == site:
			return 1
		}

		return 2
	}

	nodes := slices.DeleteFunc(slices.Clone(r.candidates), func(n *fsm.Node) bool { return r.freeSlots(n) <= 0 })
	slices.SortStableFunc(nodes, func(a, b *fsm.Node) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(r.freeSlots(b), r.freeSlots(a)))
	})

	if r.mayJoin(r.d.Node) {
		all = append(all, &taker{node: r.d.Node})
	}

	for _, n := range nodes {
		if r.mayJoin(n.ID) {
			all = append(all, &taker{node: n.ID})
		}
	}

	return all
}

// mayJoin reports whether a node is no reader and may become one now.
func (r *dividedRun) mayJoin(node string) bool {
	reader := r.d.Reader(node)
	switch {
	case nodeUnavailable(r.v, node, fsm.RoleBackupManager) != "":
		return false
	case reader == nil:
		return len(r.d.Readers) < fsm.MaxDivisionNodes
	case reader.Active || reader.Refused:
		return false
	}

	return !reader.Lost || r.hasPassed(reader.ChangedAt, lostReaderPause)
}

// give assigns the first queued part that a node may take, and reports whether there is one.
func (r *dividedRun) give(t *taker, takers []*taker) bool {
	i := slices.IndexFunc(r.queue, func(p *fsm.Part) bool { return mayTake(t, p, takers) })
	if i < 0 {
		return false
	}

	r.cmds = append(r.cmds, &command.AssignPart{
		SeenPart: r.seen(r.queue[i]),
		Node:     t.node,
		Active:   t.reader != nil || t.held > 0,
	})

	r.queue = slices.Delete(r.queue, i, i+1)
	t.held++

	return true
}

// mayTake reports whether a node may have a part. The node on which the part has failed gets it
// again only if no other reader can.
func mayTake(t *taker, p *fsm.Part, takers []*taker) bool {
	isAlternative := func(other *taker) bool { return other.node != t.node && other.node != p.NotOn }

	return t.node != p.NotOn && (t.node != p.FailedOn || !slices.ContainsFunc(takers, isAlternative))
}

// giveNextParts gives busy readers their next part. The reader that got its part last comes first,
// since the first parts are the largest.
func (r *dividedRun) giveNextParts(takers []*taker) {
	for _, t := range slices.Backward(takers) {
		isSlow := t.reader != nil && t.reader.Slow
		if t.held == fsm.MaxHeldParts-1 && !isSlow {
			r.give(t, takers)
		}
	}
}

// recallParts takes back the parts that wait at busy readers: one for each node that has nothing to
// do, and all that the other readers have long overtaken.
func (r *dividedRun) recallParts(takers, unserved []*taker) {
	var waiting []*fsm.Part
	for _, t := range takers {
		if t.reader != nil && len(t.reader.Held) == fsm.MaxHeldParts {
			waiting = append(waiting, r.part(t.reader.Held[1]))
		}
	}

	slices.SortFunc(waiting, func(a, b *fsm.Part) int { return cmp.Compare(a.Number, b.Number) })

	for _, p := range waiting {
		i := slices.IndexFunc(unserved, func(t *taker) bool { return mayTake(t, p, takers) })
		if i >= 0 {
			unserved = slices.Delete(unserved, i, i+1)
		}

		isOvertaken := r.d.Done-p.DoneBefore > 2*len(takers)
		if i >= 0 || isOvertaken {
			r.recall(p)
		}
	}
}

func (r *dividedRun) recall(p *fsm.Part) {
	if !p.Recalled {
		r.cmds = append(r.cmds, &command.RecallPart{SeenPart: r.seen(p)})
	}
}

// handleIdleness ends readers that have been idle for a while, and gives up the queued parts if
// nobody has been reading for long.
func (r *dividedRun) handleIdleness(takers []*taker) {
	for _, t := range takers {
		if t.held == 0 && r.hasPassed(t.reader.ChangedAt, readerIdleGrace) {
			r.endReader(t.reader, "")
		}
	}

	isBusy := func(reader *fsm.Reader) bool { return len(reader.Held) > 0 }
	if len(r.queue) == 0 || slices.ContainsFunc(r.d.ActiveReaders(), isBusy) {
		return
	}

	if r.hasPassed(r.d.UpdatedAt, partWaitLimit) {
		r.failParts("all nodes that may read it are busy", func(*fsm.Part) bool { return true })
	}
}
