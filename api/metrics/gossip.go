package metrics

import (
	"cmp"

	"bcm/fsm"
)

// outsideRing is the status of a node that has a port for gossip, but is not in the ring.
const outsideRing fsm.GossipStatus = "none"

// collectGossip sends the metrics of the gossip ring, as this manager sees it.
func (s *stateCollector) collectGossip(put emitFunc, v *fsm.View) {
	count := map[fsm.GossipStatus]int{
		fsm.GossipAlive:   0,
		fsm.GossipSuspect: 0,
		fsm.GossipFailed:  0,
		fsm.GossipLeft:    0,
		outsideRing:       0,
	}

	for n := range v.Nodes.All() {
		if n.Addresses.Gossip == "" {
			continue
		}

		status := cmp.Or(s.Cluster.Gossip(n.ID), outsideRing)
		count[status]++
		put("bcm_gossip_member_alive", "1 for a node that answers in the gossip ring.",
			boolValue(status == fsm.GossipAlive), "node", n.Name)
	}

	for status, n := range count {
		put("bcm_gossip_members", "Nodes with a port for gossip, by their status in the ring.",
			float64(n), "status", string(status))
	}
}
