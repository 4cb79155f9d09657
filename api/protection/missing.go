package protection

import "bcm/fsm/grid"

// IsNodeMissing reports whether a node should be running but isn't. A node that was shut down is
// not missing until the leader marks it as offline, which leaves time for a reboot.
func IsNodeMissing(n *grid.Node) bool {
	return n.Status == grid.Offline && n.Mode != grid.Maintenance
}
