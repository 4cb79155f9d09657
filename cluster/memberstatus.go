package cluster

import (
	"fmt"
	"time"

	"bcm/cluster/heartbeat"
	"bcm/cluster/raftstore"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// DiskState describes the disk of the leader. [raftstore.Store] implements it.
type DiskState interface {
	CheckSpace() error
	DiskState() raftstore.DiskState
}

// ReconcilerConfig is what a [memberReconciler] needs to know about the leader.
type ReconcilerConfig struct {
	ID          string        // node id of the leader
	NodeTimeout time.Duration // a node without contact for so long is offline
	StableFor   time.Duration // a new manager must keep up for so long before it gets a vote
	Heartbeats  *heartbeat.State
	Disk        DiskState
	// WrongClocks returns how far the wrong clocks are ahead, by node id. It may be nil.
	WrongClocks func() map[string]time.Duration
	// HasEnded reports whether the process of a node is known to have ended. It may be nil.
	HasEnded func(n *fsm.Node) bool
}

// memberReconciler compares raft's configuration and the status of nodes with the state and the last
// contacts. Its own state is not replicated, because the next leader can rebuild it. A Reconciler
// belongs to one term and one goroutine, so it has no lock.
type memberReconciler struct {
	ReconcilerConfig

	termStart  time.Time            // the timeout of a node without any contact starts here
	streaks    map[string]streak    // of managers, by id
	departures map[string]departure // of nodes that have left, by id
	removals   map[string]removal   // removed managers that are still in the group, by id
}

// newMemberReconciler returns the reconciler for a term that began at termStart.
func newMemberReconciler(cfg ReconcilerConfig, termStart time.Time) *memberReconciler {
	if cfg.WrongClocks == nil {
		cfg.WrongClocks = func() map[string]time.Duration { return nil }
	}

	return &memberReconciler{
		ReconcilerConfig: cfg,
		termStart:        termStart,
		departures:       map[string]departure{},
		removals:         map[string]removal{},
	}
}

// lateContactWindow is how long contacts from before a node left may still arrive.
const lateContactWindow = 2 * time.Second

// usualSilence is a little more than the time between two calls of a node that runs.
const usualSilence = 4 * time.Second

// restartGrace is how long a node that was shut down may stay away before it is offline. It allows
// for a reboot, and leaves time to notify people within three minutes.
const restartGrace = 150 * time.Second

// verdict is the status that a node should have, with the reason.
type verdict struct {
	status fsm.NodeStatus
	reason string
	fault  fsm.NodeFault
	sick   bool
}

// StatusChanges returns the commands that update the status of nodes.
func (r *memberReconciler) StatusChanges(v *fsm.View, now time.Time) []fsm.Command {
	var cmds []fsm.Command
	wrongClocks, isCrowded := r.WrongClocks(), r.Heartbeats.IsCrowded(now)
	for n := range v.Nodes.All() {
		if n.Certificate == "" {
			continue // it has no agent; the node that monitors it reports its status
		}

		n = r.byLocalClock(n, now)
		seen := r.Heartbeats.LastSeen(n.ID)
		if n.ID == r.ID {
			seen = now
		}

		to := r.health(v, n, observedStatus(n, seen, r.termStart, now, r.offlineAfter(n, isCrowded)), now)
		if n.Status == fsm.Left && to.status == fsm.Offline {
			seen = leftAt(n, seen)
			to.reason = "it was shut down, and is not in maintenance"
		}
		if to.fault == fsm.FaultOutdated && seen.IsZero() {
			seen = r.termStart // it has worked until the upgrade, but its row only says when its status last changed
		}
		if n.Status == fsm.Joining && to.status == fsm.Offline && to.reason == "" {
			to.reason = "it has joined, but has not called since"
		}

		offset, wrong := wrongClocks[n.ID]
		away := to.status == fsm.Offline || to.status == fsm.Left && n.Mode != fsm.Maintenance
		if wrong && away && now.Sub(seen) >= r.NodeTimeout {
			to = verdict{status: fsm.Offline, reason: fsm.ClockFault(offset), fault: fsm.FaultClock}
		}

		if to.differsFrom(n) {
			cmds = append(cmds, to.command(n, seen))
		}
	}

	return cmds
}

func (to verdict) differsFrom(n *fsm.Node) bool {
	otherDiskFault := to.sick != n.Sick || to.sick && to.reason != n.Reason
	return to.status != n.Status || otherDiskFault || to.fault != "" && !n.HasFault(to.fault)
}

func (to verdict) command(n *fsm.Node, seen time.Time) fsm.Command {
	return &command.MarkNode{
		ID:       n.ID,
		From:     n.Status,
		To:       to.status,
		Reason:   to.reason,
		Fault:    to.fault,
		Sick:     to.sick,
		LastSeen: table.At(seen),
	}
}

// byLocalClock returns a node whose time of signing off can be compared with contacts. The log's time
// may be ahead, so that time is at the latest when this leader first saw that the node had left.
func (r *memberReconciler) byLocalClock(n *fsm.Node, now time.Time) *fsm.Node {
	if n.Status != fsm.Left {
		delete(r.departures, n.ID)
		return n
	}
	if r.departures[n.ID].index != n.Index { // it may have come back and left again since the last look
		r.departures[n.ID] = departure{n.Index, table.At(now)}
	}

	local := *n
	local.UpdatedAt = min(n.UpdatedAt, r.departures[n.ID].seenAt)
	return &local
}

// departure says when the leader first saw a version of the row of a node that has left.
type departure struct {
	index  uint64
	seenAt table.Time
}

// crowdGrace is how long a client's agent may be silent while the managers turn nodes away. Its backups go on.
const crowdGrace = 5 * time.Minute

// offlineAfter returns how long a node may be silent before it counts as offline. Agents of clients
// call less often than other nodes, so they may get longer than the usual timeout.
func (r *memberReconciler) offlineAfter(n *fsm.Node, isCrowded bool) time.Duration {
	switch {
	case n.Has(fsm.RoleClient) && isCrowded:
		return max(r.NodeTimeout, crowdGrace)
	case n.Has(fsm.RoleClient):
		return max(r.NodeTimeout, 3*fsm.ClientPollTimeout)
	case r.HasEnded != nil && r.HasEnded(n):
		return max(r.NodeTimeout/2, min(r.NodeTimeout, usualSilence))
	}

	return r.NodeTimeout
}

// observedStatus returns the status of a node, given when it was last seen.
func observedStatus(n *fsm.Node, seen, termStart, now time.Time, timeout time.Duration) fsm.NodeStatus {
	heard := !seen.IsZero() && now.Sub(seen) < timeout
	switch n.Status {
	case fsm.Joining, fsm.Offline:
		// A node whose process has ended is offline before the timeout. Its last call must not bring it back.
		if heard && (n.Status == fsm.Joining || now.Sub(seen) < usualSilence) {
			return fsm.Online
		}
		if now.Sub(n.CreatedAt.Time()) >= restartGrace && now.Sub(termStart) >= timeout {
			return fsm.Offline
		}
	case fsm.Left:
		if heard && seen.Sub(n.UpdatedAt.Time()) > lateContactWindow {
			return fsm.Online
		}

		overdue := n.Mode != fsm.Maintenance && now.Sub(leftAt(n, seen)) >= restartGrace
		if overdue && now.Sub(termStart) >= timeout {
			return fsm.Offline
		}
	case fsm.Online, fsm.Degraded:
		if !heard && now.Sub(termStart) >= timeout {
			return fsm.Offline
		}
	}

	return n.Status
}

// leftAt returns when a node has signed off. It prefers the last contact, because editing the node
// also changes UpdatedAt.
func leftAt(n *fsm.Node, seen time.Time) time.Time {
	if seen.IsZero() {
		return n.UpdatedAt.Time()
	}

	return seen
}

// health decides whether a node that is up is online or degraded.
func (r *memberReconciler) health(v *fsm.View, n *fsm.Node, status fsm.NodeStatus, now time.Time) verdict {
	if status != fsm.Online && status != fsm.Degraded {
		return verdict{status: status}
	}

	// It receives no orders, so for the plans and the protection of its clients it is as good as absent. The row of
	// a manager is only outdated until its first report, because an outdated program can't follow the log.
	if n.IsOutdated() && !n.Has(fsm.RoleManager) {
		reason := "it runs bcm " + n.Version + ", which is too old for the managers"
		return verdict{status: fsm.Offline, reason: reason, fault: fsm.FaultOutdated}
	}

	if fault := r.Heartbeats.DiskFault(n.ID); fault != "" {
		return verdict{status: fsm.Degraded, reason: fault, sick: true}
	}

	if n.Sick {
		// A new leader may not have heard of the fault yet.
		if now.Sub(r.termStart) < r.NodeTimeout {
			return verdict{status: status, reason: n.Reason, sick: true}
		}
		status = fsm.Online
	}

	to := r.spaceStatus(n, status, now)
	if n.Has(fsm.RoleStorage) {
		return r.reachStatus(v, n, to.status, now)
	}

	return to
}

// spaceStatus returns Degraded for a manager whose disk is too full for changes.
func (r *memberReconciler) spaceStatus(m *fsm.Node, status fsm.NodeStatus, now time.Time) verdict {
	if !m.Has(fsm.RoleManager) {
		return verdict{status: status}
	}

	peer, alive := r.Heartbeats.Alive(m.ID, now)
	if m.ID == r.ID {
		peer.Disk, alive = r.Disk.DiskState(), true
	}

	switch {
	case !alive:
		return verdict{status: status}
	case peer.Disk.Shortage != "":
		return verdict{status: fsm.Degraded, reason: peer.Disk.Shortage}
	}

	return verdict{status: fsm.Online}
}

// reachStatus returns Degraded for a storage that is online, but to which no other node can connect.
// While that is unknown, the status stays.
func (r *memberReconciler) reachStatus(v *fsm.View, n *fsm.Node, status fsm.NodeStatus, now time.Time) verdict {
	reached, failure := r.Heartbeats.Reach(n.ID, now)
	switch {
	case reached:
		return verdict{status: fsm.Online}
	case failure != nil:
		reason := fmt.Sprintf("%s at %s; %s says: %s",
			fsm.UnreachableReason, failure.Address, v.NodeName(failure.Node), failure.Error)
		return verdict{status: fsm.Degraded, reason: reason, fault: fsm.FaultUnreachable}
	}

	return verdict{status: status}
}
