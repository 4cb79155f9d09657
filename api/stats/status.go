package stats

import (
	"bcm/fsm"
	"bcm/fsm/grid"
)

// NodeStatuses returns all statuses of nodes, most severe first.
func NodeStatuses() []grid.NodeStatus {
	return []grid.NodeStatus{grid.Offline, grid.Degraded, grid.Joining, grid.Left, grid.Online}
}

// RunStatuses returns all statuses of backups and jobs, most severe first.
func RunStatuses() []fsm.Status {
	return []fsm.Status{fsm.Failed, fsm.Interrupted, fsm.Warning, fsm.Running, fsm.Assigned, fsm.Queued,
		fsm.Cancelled, fsm.Succeeded, fsm.Deleted}
}
