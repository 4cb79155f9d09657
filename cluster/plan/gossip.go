package plan

import (
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

// Gossip continues a change of the managers' gossip key once all managers that are up have
// completed the last step. Managers that are down read the keys from the log when they return;
// they need no gossip for that.
func Gossip(v *fsm.View, _ time.Time) (cmds []fsm.Command, next time.Time) {
	ring := v.GossipRing()
	if !ring.Changing() {
		return nil, next
	}

	for n := range v.Nodes.By("role", fsm.RoleManager) {
		if n.Up() && ring.VersionByManager[n.ID] < ring.Version {
			return nil, next
		}
	}

	return []fsm.Command{&command.AdvanceGossipRotation{From: ring.Version}}, next
}
