package members

import (
	"fmt"
	"time"

	"bcm/fsm"
	"bcm/fsm/grid"
)

// reachStatus returns Degraded for a storage that is online, but to which no other node can connect.
// While that is unknown, the status stays.
func (r *Reconciler) reachStatus(
	v *fsm.View,
	n *grid.Node,
	status grid.NodeStatus,
	now time.Time,
) (to grid.NodeStatus, reason string) {
	reached, failure := r.Heartbeats.Reach(n.ID, now)
	switch {
	case reached:
		return grid.Online, ""
	case failure != nil && !areBackupManagersTooOld(v):
		return grid.Degraded, fmt.Sprintf("%s at %s; %s says: %s",
			grid.UnreachableReason, failure.Address, v.NodeName(failure.Node), failure.Error)
	}

	return status, ""
}

// areBackupManagersTooOld reports whether backup managers are online, but none of them makes probes.
// They may be the only nodes that a firewall lets through.
func areBackupManagersTooOld(v *fsm.View) (old bool) {
	for n := range v.Nodes.By("role", grid.RoleBackupManager) {
		if n.Up() && n.MayProbe() {
			return false
		}
		old = old || n.Up()
	}

	return old
}
