package cluster

import (
	"cmp"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"bcm/cluster/heartbeat"
	"bcm/fsm"
)

const (
	// removalGrace is how long a removed member without heartbeats stays in the group, to learn of
	// its removal.
	removalGrace = 2 * time.Second

	// removalLimit is how long a removed member with heartbeats stays in the group if it does not
	// apply its removal.
	removalLimit = 30 * time.Second

	// removedVoterLimit is how long a removed voter that the others can do without waits to be taken out of the group.
	removedVoterLimit = 10 * time.Second
)

// groupChange is one change of raft's configuration, or a hand-over of the leadership.
type groupChange struct {
	Action string
	ID     string // of the manager
}

// Actions of a [groupChange], as they appear in the log.
const (
	removeManager      = "remove"
	handOverLeadership = "hand over"
	addNonvoter        = "add as non-voter"
	addVoter           = "promote to voter"
	demoteVoter        = "demote to spare"
)

// removal is when a removed member was first noticed, and the index of the state then.
type removal struct {
	at    time.Time
	index uint64
}

// NextChange returns the next change, or nil if there is nothing to change. Removed managers leave
// first, then new ones join without a vote, then the votes are distributed.
func (r *memberReconciler) NextChange(v *fsm.View, servers []raft.Server, now time.Time) *groupChange {
	votes := r.observe(v, servers, now)

	unfit := r.Disk.CheckSpace() != nil || damagedManagers(r.Heartbeats, servers)[r.ID]
	if unfit && chooseSuccessor(r.Heartbeats, r.ID, servers, now) != "" {
		return &groupChange{handOverLeadership, r.ID} // another manager has room on its disk, or an undamaged state
	}

	for _, s := range servers {
		id := string(s.ID)
		n, ok := v.Nodes.Get(id)
		if ok && n.Has(fsm.RoleManager) {
			continue
		}
		if id == r.ID {
			return &groupChange{handOverLeadership, id}
		}
		if !r.mayRemoveNow(id, v.Index, now) {
			return nil
		}

		return &groupChange{removeManager, id}
	}

	for n := range v.Nodes.By("role", fsm.RoleManager) {
		inGroup := slices.ContainsFunc(servers, func(s raft.Server) bool { return string(s.ID) == n.ID })
		_, alive := r.Heartbeats.Alive(n.ID, now)

		// A new manager learns of the others only in the group. Until then it can't call, and may count as offline.
		joining := (n.Status == fsm.Joining || n.LastSeen == 0) && n.Addresses.Member != ""

		if !inGroup && (alive || joining) {
			return &groupChange{addNonvoter, n.ID}
		}
	}

	return votes.nextChange()
}

// mayRemoveNow reports whether a removed member knows of its removal, or has had enough
// time to learn of it. Outside the group nobody would tell it, and it would wait for a
// leader forever. A member without heartbeats is not necessarily dead: this leader may have
// only just started, and a removed member may no longer call.
func (r *memberReconciler) mayRemoveNow(id string, index uint64, now time.Time) bool {
	first, ok := r.removals[id]
	if !ok {
		first = removal{now, index}
		r.removals[id] = first
	}

	peer, alive := r.Heartbeats.Alive(id, now)
	if alive && now.Sub(first.at) < removalLimit {
		return peer.Applied >= first.index
	}

	return now.Sub(first.at) >= removalGrace
}

// mayStopAfterRemoval reports whether this member was removed, and the others can go on without it. They may
// need its vote to keep the leader that takes it out of the group.
func (n *Node) mayStopAfterRemoval(removedAt time.Time) bool {
	if removedAt.IsZero() || n.needsRemovedVoter(n.cfg.ID) {
		return false
	}

	isOwnVote := func(s raft.Server) bool { return string(s.ID) == n.cfg.ID && s.Suffrage == raft.Voter }
	return !slices.ContainsFunc(n.servers(), isOwnVote) || time.Since(removedAt) >= removedVoterLimit
}

// chooseSuccessor returns the id of the manager that should lead instead of self: the most
// up-to-date voter that is alive and can write to its disk. It returns "" if there is none.
func chooseSuccessor(heartbeats *heartbeat.State, self string, servers []raft.Server, now time.Time) string {
	var candidates []raft.Server
	damaged := damagedManagers(heartbeats, servers)
	for _, s := range servers {
		id := string(s.ID)
		healthy := heartbeats.CanWrite(id, now) && !damaged[id]
		if s.Suffrage == raft.Voter && id != self && healthy {
			candidates = append(candidates, s)
		}
	}

	if len(candidates) == 0 {
		return ""
	}

	best := slices.MaxFunc(candidates, func(a, b raft.Server) int {
		x, _ := heartbeats.Alive(string(a.ID), now)
		y, _ := heartbeats.Alive(string(b.ID), now)
		return cmp.Compare(x.Applied, y.Applied)
	})

	return string(best.ID)
}

// damagedManagers returns the ids of the managers that must not lead, since their state differs from
// that of the majority.
func damagedManagers(heartbeats *heartbeat.State, servers []raft.Server) map[string]bool {
	var ids []string
	for _, s := range servers {
		ids = append(ids, string(s.ID))
	}
	return heartbeats.Damaged(ids)
}
