package members

import (
	"strings"
	"time"

	"bcm/fsm"
	"bcm/fsm/command/gridcmd"
	"bcm/fsm/grid"
)

// lateContactWindow is how long contacts from before a node left may still arrive.
const lateContactWindow = 2 * time.Second

// restartGrace is how long a node that was shut down may stay away before it is offline. It allows
// for a reboot, and leaves time to notify people within three minutes.
const restartGrace = 150 * time.Second

// StatusChanges returns the commands that update the status of nodes.
func (r *Reconciler) StatusChanges(v *fsm.View, now time.Time) []fsm.Command {
	var cmds []fsm.Command
	wrongClocks := r.WrongClocks()
	for n := range v.Nodes.All() {
		if n.Certificate == "" {
			continue // it has no agent; the node that monitors it reports its status
		}

		n = r.byLocalClock(n, now)
		seen := r.Heartbeats.LastSeen(n.ID)
		if n.ID == r.ID {
			seen = now
		}

		to := observedStatus(n, seen, r.termStart, now, offlineAfter(n, r.NodeTimeout))
		to, reason, sick := r.health(v, n, to, now)
		if n.Status == grid.Left && to == grid.Offline {
			seen = leftAt(n, seen)
			reason = "it was shut down, and is not in maintenance"
		}
		if n.Status == grid.Joining && to == grid.Offline {
			reason = "it has joined, but has not called since"
		}

		offset, wrong := wrongClocks[n.ID]
		away := to == grid.Offline || to == grid.Left && n.Mode != grid.Maintenance
		lockedOut := wrong && away && now.Sub(seen) >= r.NodeTimeout
		if lockedOut {
			to, reason = grid.Offline, fsm.ClockFault(offset)
		}

		otherCause := sick != n.Sick || sick && reason != n.Reason
		if to != n.Status || otherCause || lockedOut && !strings.Contains(n.Reason, "clock") {
			cmds = append(cmds, &gridcmd.MarkNode{
				ID:       n.ID,
				From:     n.Status,
				To:       to,
				Reason:   reason,
				Sick:     sick,
				LastSeen: fsm.At(seen),
			})
		}
	}

	return cmds
}

// byLocalClock returns a node whose time of signing off can be compared with contacts. The log's time
// may be ahead, so that time is at the latest when this leader first saw that the node had left.
func (r *Reconciler) byLocalClock(n *grid.Node, now time.Time) *grid.Node {
	if n.Status != grid.Left {
		delete(r.departures, n.ID)
		return n
	}
	if r.departures[n.ID].index != n.Index { // it may have come back and left again since the last look
		r.departures[n.ID] = departure{n.Index, fsm.At(now)}
	}

	local := *n
	local.UpdatedAt = min(n.UpdatedAt, r.departures[n.ID].seenAt)
	return &local
}

// departure says when the leader first saw a version of the row of a node that has left.
type departure struct {
	index  uint64
	seenAt fsm.Time
}

// offlineAfter returns how long a node may be silent before it counts as offline. Agents of clients
// call less often than other nodes, so they may get longer than timeout.
func offlineAfter(n *grid.Node, timeout time.Duration) time.Duration {
	if n.Has(grid.RoleClient) {
		return max(timeout, 3*grid.ClientPollTimeout)
	}
	return timeout
}

// observedStatus returns the status of a node, given when it was last seen.
func observedStatus(n *grid.Node, seen, termStart, now time.Time, timeout time.Duration) grid.NodeStatus {
	heard := !seen.IsZero() && now.Sub(seen) < timeout
	switch n.Status {
	case grid.Joining, grid.Offline:
		if heard {
			return grid.Online
		}
		if now.Sub(n.CreatedAt.Time()) >= restartGrace && now.Sub(termStart) >= timeout {
			return grid.Offline
		}
	case grid.Left:
		if heard && seen.Sub(n.UpdatedAt.Time()) > lateContactWindow {
			return grid.Online
		}

		overdue := n.Mode != grid.Maintenance && now.Sub(leftAt(n, seen)) >= restartGrace
		if overdue && now.Sub(termStart) >= timeout {
			return grid.Offline
		}
	case grid.Online, grid.Degraded:
		if !heard && now.Sub(termStart) >= timeout {
			return grid.Offline
		}
	}

	return n.Status
}

// leftAt returns when a node has signed off. It prefers the last contact, because editing the node
// also changes UpdatedAt.
func leftAt(n *grid.Node, seen time.Time) time.Time {
	if seen.IsZero() {
		return n.UpdatedAt.Time()
	}

	return seen
}

// health decides whether a node that is up is online or degraded.
func (r *Reconciler) health(
	v *fsm.View,
	n *grid.Node,
	status grid.NodeStatus,
	now time.Time,
) (to grid.NodeStatus, reason string, sick bool) {
	if status != grid.Online && status != grid.Degraded {
		return status, "", false
	}

	fault := r.Heartbeats.DiskFault(n.ID)
	if fault != "" && v.Version() >= grid.SickSince {
		return grid.Degraded, fault, true
	}

	if n.Sick {
		// A new leader may not have heard of the fault yet.
		if now.Sub(r.termStart) < r.NodeTimeout {
			return status, n.Reason, true
		}
		status = grid.Online
	}

	to, reason = r.spaceStatus(n, status, now)
	if n.Has(grid.RoleStorage) {
		to, reason = r.reachStatus(v, n, to, now)
	}

	return to, reason, false
}

// spaceStatus returns Degraded for a manager whose disk is too full for changes.
func (r *Reconciler) spaceStatus(
	m *grid.Node,
	status grid.NodeStatus,
	now time.Time,
) (to grid.NodeStatus, reason string) {
	if !m.Has(grid.RoleManager) {
		return status, ""
	}

	peer, alive := r.Heartbeats.Alive(m.ID, now)
	if m.ID == r.ID {
		peer.Disk, alive = r.Disk.DiskState(), true
	}

	switch {
	case !alive:
		return status, ""
	case peer.Disk.Shortage != "":
		return grid.Degraded, peer.Disk.Shortage
	}

	return grid.Online, ""
}
