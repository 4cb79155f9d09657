package cluster

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"bcm/fsm"
	"bcm/fsm/traffic"
)

// Traffic returns a manager's last report of its transfers to SEP sesam servers.
func (n *Node) Traffic(manager string) traffic.Report {
	peer, alive := n.heartbeats.Alive(manager, time.Now())
	if manager == n.cfg.ID && n.cfg.Traffic != nil {
		peer.Traffic, alive = n.cfg.Traffic(n.state.Now()), true
	}

	peer.Traffic.Recent = alive
	return peer.Traffic
}

// handOverIfDraining passes the leadership to an active voter, if there is one. The leader is the proxy for
// SEP sesam servers, and a draining manager refuses their requests.
func (n *Node) handOverIfDraining(term context.Context, v *fsm.View) error {
	self, ok := v.Nodes.Get(n.cfg.ID)
	if !ok || self.Mode != fsm.Draining || !traffic.MayCarry(v, self) {
		return nil
	}

	servers, wrongClocks := slices.Clone(n.servers()), n.WrongClocks()
	for i, s := range servers {
		m, ok := v.Nodes.Get(string(s.ID))
		if !ok || !m.Ready(fsm.RoleManager) || wrongClocks[m.ID] != 0 {
			servers[i].Suffrage = raft.Nonvoter
		}
	}

	to := chooseSuccessor(n.heartbeats, n.cfg.ID, servers, time.Now())
	peer, _ := n.heartbeats.Alive(to, time.Now()) // a successor is alive
	if to == "" || peer.Unreachable || !n.heartbeats.KeepsUp(peer.ReceivedAt, peer.Applied) {
		return nil // a hand-over that fails delays all changes
	}

	return handOverError(n.handOver(term, to))
}
