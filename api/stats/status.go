package stats

import (
	"time"

	"bcm/api/backend"
	"bcm/fsm"
	"bcm/fsm/grid"
)

// Unknown is shown instead of online or degraded while there is no leader. It is never stored.
const Unknown grid.NodeStatus = "unknown"

// AsKnown returns a node as far as a manager knows it. Only a leader notices that a node is gone, so
// without one, a node that was online may be dead.
func AsKnown(n *grid.Node, l backend.Leadership, now time.Time) *grid.Node {
	if l.Leader != "" || !n.Up() {
		return n
	}

	shown := *n
	shown.Status, shown.Reason = Unknown, "it was "+string(n.Status)+" when the managers last had a leader"
	if l.LastContact > 0 {
		shown.LastSeen = fsm.At(now.Add(-l.LastContact))
	}

	return &shown
}

// NodeStatuses returns all statuses of nodes, most severe first.
func NodeStatuses() []grid.NodeStatus {
	return []grid.NodeStatus{grid.Offline, grid.Degraded, grid.Joining, grid.Left, grid.Online}
}

// RunStatuses returns all statuses of backups and jobs, most severe first.
func RunStatuses() []fsm.Status {
	return []fsm.Status{fsm.Failed, fsm.Interrupted, fsm.Warning, fsm.Running, fsm.Assigned, fsm.Queued,
		fsm.Cancelled, fsm.Succeeded, fsm.Deleted}
}
