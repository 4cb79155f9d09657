package protection

import (
	"time"

	"bcm/fsm"
)

// RestartGrace is how long a node that was shut down may stay away before it counts as offline. It
// allows for a reboot, and leaves a minute to notify people within three minutes.
const RestartGrace = 2 * time.Minute

// Missing reports whether a node should be running but isn't: it is offline, or it was shut down
// and has not returned in time. Nodes in maintenance are never missing.
func Missing(v *fsm.View, n *fsm.Node, now time.Time) bool {
	if n.Mode == fsm.Maintenance {
		return false
	}
	if n.Status != fsm.Left {
		return n.Status == fsm.Offline
	}

	// Editing the node also sets UpdatedAt. That must not end an alert that people know of.
	_, known := v.KnownAlerts.Get(fsm.AlertID("node_offline", v.Nodes.Name(), n.ID))

	return known || n.UpdatedAt.Add(RestartGrace) <= fsm.At(now)
}
