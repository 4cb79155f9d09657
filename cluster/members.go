package cluster

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"bcm/cluster/heartbeat"
	"bcm/cluster/raftstore"
	"bcm/fsm"
	"bcm/fsm/command/gridcmd"
	"bcm/fsm/grid"
)

const (
	reconcileEvery    = time.Second
	reconcilePause    = 100 * time.Millisecond
	changeTimeout     = 10 * time.Second // of one change of raft's configuration
	lateContactWindow = 2 * time.Second  // contacts from before a node left may still arrive for so long
	// a removed member without heartbeats stays in the group for so long, to learn of its removal
	removalGrace = 2 * time.Second
	removalLimit = 30 * time.Second // the same for a member with heartbeats that has not applied its removal yet
	byMembers    = "plan:members"
)

// restartGrace is how long a node that was shut down may stay away before it is offline. It allows
// for a reboot, and leaves time to notify people within three minutes.
const restartGrace = 150 * time.Second

// reconciler runs on the leader. It updates raft's configuration and the status of nodes to
// match the state and the last contacts. It keeps nothing that the next leader could not
// find out as well.
type reconciler struct {
	*Node
	termStart      time.Time            // start of the term; nodes without contact get the whole timeout from here
	keepingUpSince map[string]time.Time // since when a non-voter has kept up, by id
	removals       map[string]removal   // removed managers that are still in the group, by id
}

// removal is when a removed member was first noticed, and the index of the state then.
type removal struct {
	at    time.Time
	index uint64
}

// reconcileMembers runs when poked, when the state changes, and every second.
func (n *Node) reconcileMembers(term context.Context) {
	r := &reconciler{
		Node:           n,
		termStart:      time.Now(),
		keepingUpSince: map[string]time.Time{},
		removals:       map[string]removal{},
	}

	for term.Err() == nil {
		v := n.state.Now()
		err := n.applyCommands(
			term,
			byMembers,
			append(r.statusChanges(v, time.Now()), append(raiseVersion(v), dropAbandoned(v, time.Now())...)...),
		)

		if err != nil && term.Err() == nil {
			n.log.Warn("cannot record the status of nodes or the new version", "error", err)
			waitUntil(term, nil, time.Now().Add(reconcileEvery))
		}

		changed, err := r.changeGroup(term, v)
		if err != nil && term.Err() == nil {
			n.log.Warn("cannot change the group of managers; trying again", "error", err)
		}

		waitUntil(term, nil, time.Now().Add(reconcilePause))
		if changed && err == nil {
			continue
		}

		waitUntilStale(term, v, r.reconcileNow, time.Now().Add(reconcileEvery))
	}
}

// statusChanges returns the commands that update the status of nodes.
func (r *reconciler) statusChanges(v *fsm.View, now time.Time) []fsm.Command {
	var cmds []fsm.Command
	for n := range v.Nodes.All() {
		if n.Certificate == "" {
			continue // it has no agent; the node that monitors it reports its status
		}

		seen := r.heartbeats.LastSeen(n.ID)
		if n.ID == r.cfg.ID {
			seen = now
		}

		to := observedStatus(n, seen, r.termStart, now, offlineAfter(n, r.cfg.NodeTimeout))
		to, reason := r.diskStatus(n, to, now)
		if n.Status == grid.Left && to == grid.Offline {
			seen = leftAt(n, seen)
			reason = "it was shut down, and is not in maintenance"
		}

		if to != n.Status {
			cmds = append(cmds, &gridcmd.MarkNode{
				ID:       n.ID,
				From:     n.Status,
				To:       to,
				Reason:   reason,
				LastSeen: fsm.At(seen),
			})
		}
	}

	return cmds
}

// offlineAfter returns how long a node may be silent before it counts as offline. The agents of clients
// call less often than others, for which timeout is meant.
func offlineAfter(n *grid.Node, timeout time.Duration) time.Duration {
	if n.Has(grid.RoleClient) {
		return max(timeout, 3*grid.ClientWait)
	}
	return timeout
}

// observedStatus returns the status of a node, given when it was last seen.
func observedStatus(n *grid.Node, seen, began, now time.Time, timeout time.Duration) grid.NodeStatus {
	heard := !seen.IsZero() && now.Sub(seen) < timeout
	switch n.Status {
	case grid.Joining, grid.Offline:
		if heard {
			return grid.Online
		}
	case grid.Left:
		if heard && seen.Sub(n.UpdatedAt.Time()) > lateContactWindow {
			return grid.Online
		}

		overdue := n.Mode != grid.Maintenance && now.Sub(leftAt(n, seen)) >= restartGrace
		if overdue && now.Sub(began) >= timeout {
			return grid.Offline
		}
	case grid.Online, grid.Degraded:
		if !heard && now.Sub(began) >= timeout {
			return grid.Offline
		}
	}

	return n.Status
}

// leftAt returns when a node has signed off. Editing the node moves its time of change, so the last
// contact counts if it is known.
func leftAt(n *grid.Node, seen time.Time) time.Time {
	if seen.IsZero() {
		return n.UpdatedAt.Time()
	}

	return seen
}

// changeGroup makes at most one change to raft's configuration. Removed managers leave
// first, then new ones join without a vote, then those that have kept up for long enough
// get one.
func (r *reconciler) changeGroup(term context.Context, v *fsm.View) (changed bool, err error) {
	if v.Nodes.Len() == 0 {
		return false, nil // a new cluster without nodes yet
	}

	f := r.raft.GetConfiguration()
	if err := f.Error(); err != nil {
		return false, err
	}

	servers := f.Configuration().Servers
	if change := r.nextChange(v, servers, time.Now()); change != nil {
		r.log.Info("changing the group of managers", "change", change.action, "id", change.id)
		return true, r.execute(term, change)
	}

	return false, nil
}

// change is one change of raft's configuration, or a hand-over of the leadership.
type change struct{ action, id string }

const (
	removeServer = "remove"
	handOver     = "hand over"
	addNonvoter  = "add as non-voter"
	addVoter     = "promote to voter"
)

// nextChange returns the next change, or nil if there is nothing to change.
func (r *reconciler) nextChange(v *fsm.View, servers []raft.Server, now time.Time) *change {
	in := make(map[string]raft.ServerSuffrage)
	voters := 0
	for _, s := range servers {
		in[string(s.ID)] = s.Suffrage
		if s.Suffrage == raft.Voter {
			voters++
		}
	}

	if (r.store.Room() != nil || r.damaged(servers)[r.cfg.ID]) && r.successor(servers, now) != "" {
		return &change{handOver, r.cfg.ID} // another manager has room on its disk, or an undamaged state
	}

	for _, s := range servers {
		id := string(s.ID)
		n, ok := v.Nodes.Get(id)
		if ok && n.Has(grid.RoleManager) {
			continue
		}
		if id == r.cfg.ID {
			return &change{handOver, id}
		}
		if !r.removalDelivered(id, v.Index, now) {
			return nil
		}

		return &change{removeServer, id}
	}

	var ready []string
	for n := range v.Nodes.By("role", grid.RoleManager) {
		suffrage, ok := in[n.ID]
		peer, alive := r.heartbeats.Alive(n.ID, now)
		switch {
		case !ok && alive, !ok && n.Status == grid.Joining && n.Addresses.Member != "":
			return &change{addNonvoter, n.ID}
		case ok && suffrage != raft.Voter && r.isStable(n.ID, peer, alive, now):
			ready = append(ready, n.ID)
		}
	}

	return promote(voters, ready)
}

// removalDelivered reports whether a removed member knows of its removal, or has had enough
// time to learn of it. Outside the group nobody would tell it, and it would wait for a
// leader forever. A member without heartbeats is not necessarily dead: this leader may have
// only just started, and a removed member may no longer call.
func (r *reconciler) removalDelivered(id string, index uint64, now time.Time) bool {
	first, ok := r.removals[id]
	if !ok {
		first = removal{now, index}
		r.removals[id] = first
	}

	t, alive := r.heartbeats.Alive(id, now)
	if alive && now.Sub(first.at) < removalLimit {
		return t.Applied >= first.index
	}

	return now.Sub(first.at) >= removalGrace
}

// isStable reports whether a manager has kept up for long enough to get a vote.
func (r *reconciler) isStable(id string, t heartbeat.Peer, alive bool, now time.Time) bool {
	if !alive || t.Full || t.Diverged || !r.heartbeats.KeepsUp(t.At, t.Applied) {
		delete(r.keepingUpSince, id)
		return false
	}

	if r.keepingUpSince[id].IsZero() {
		r.keepingUpSince[id] = now
	}

	return now.Sub(r.keepingUpSince[id]) >= r.cfg.StableFor
}

// promote returns the change that gives a manager a vote, or nil. An even number of voters
// tolerates no more failures than the odd number below it. So a single candidate stays a
// non-voter until a second one is ready.
func promote(voters int, ready []string) *change {
	if len(ready) == 0 || voters%2 == 1 && len(ready) < 2 {
		return nil
	}
	return &change{addVoter, slices.Min(ready)}
}

// execute makes a change and waits until it is committed.
func (r *reconciler) execute(term context.Context, c *change) error {
	id, addr := raft.ServerID(c.id), raft.ServerAddress(c.id)
	switch c.action {
	case removeServer:
		return r.raft.RemoveServer(id, 0, changeTimeout).Error()
	case addNonvoter:
		return r.raft.AddNonvoter(id, addr, 0, changeTimeout).Error()
	case addVoter:
		return r.raft.AddVoter(id, addr, 0, changeTimeout).Error()
	default: // this leader was removed, or cannot write any more
		return r.transfer(term, "")
	}
}

// successor returns the id of the manager that should lead instead of this one: the most
// up-to-date voter that is alive and has room on its disk. It returns "" if there is none.
func (n *Node) successor(servers []raft.Server, now time.Time) string {
	var heirs []raft.Server
	damaged := n.damaged(servers)
	for _, s := range servers {
		t, alive := n.heartbeats.Alive(string(s.ID), now)
		if s.Suffrage == raft.Voter && string(s.ID) != n.cfg.ID && alive && !t.Full && !damaged[string(s.ID)] {
			heirs = append(heirs, s)
		}
	}

	if len(heirs) == 0 {
		return ""
	}

	best := slices.MaxFunc(heirs, func(a, b raft.Server) int {
		x, _ := n.heartbeats.Alive(string(a.ID), now)
		y, _ := n.heartbeats.Alive(string(b.ID), now)
		return cmp.Compare(x.Applied, y.Applied)
	})

	return string(best.ID)
}

// damaged returns the ids of the managers that must not lead, since their state differs from
// that of the majority.
func (n *Node) damaged(servers []raft.Server) map[string]bool {
	var ids []string
	for _, s := range servers {
		ids = append(ids, string(s.ID))
	}
	return n.heartbeats.Damaged(ids)
}

// checkCanLead refuses a manager that would have to hand over the leadership at once.
func (n *Node) checkCanLead(id string, servers []raft.Server) error {
	name := id
	if m, ok := n.state.Now().Nodes.Get(id); ok {
		name = m.Name
	}
	if n.damaged(servers)[id] {
		return fsm.Errorf(fsm.Conflict, "%s cannot lead: its state differs from that of the other managers; %s",
			name, raftstore.JoinAgain)
	}

	t, alive := n.heartbeats.Alive(id, time.Now())
	if alive && t.Full {
		return fsm.Errorf(fsm.Conflict, "%s cannot lead: %s", name, t.Disk.Full)
	}

	return nil
}

// diskStatus returns Degraded for a manager whose disk is too full for changes.
func (r *reconciler) diskStatus(
	m *grid.Node,
	status grid.NodeStatus,
	now time.Time,
) (to grid.NodeStatus, reason string) {
	if !m.Has(grid.RoleManager) || status != grid.Online && status != grid.Degraded {
		return status, ""
	}

	t, alive := r.heartbeats.Alive(m.ID, now)
	if m.ID == r.cfg.ID {
		t.Disk, alive = r.store.DiskState(), true
	}

	switch {
	case !alive:
		return status, ""
	case t.Disk.Full != "":
		return grid.Degraded, t.Disk.Full
	}

	return grid.Online, ""
}

// raiseVersion proposes the next version of the stored formats once every manager supports it.
// Managers that are offline count, too, since they could not read the log afterwards.
func raiseVersion(v *fsm.View) []fsm.Command {
	next := v.NextVersion()
	if next != 0 && v.Nodes.Len() > 0 { // the first change of a new cluster must be its identity
		return []fsm.Command{&fsm.RaiseVersion{To: next}}
	}
	return nil
}
