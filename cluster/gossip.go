package cluster

import (
	"context"
	"crypto/sha256"
	"errors"
	"sync"
	"syscall"
	"time"

	"bcm/cluster/gossip"
	"bcm/fsm"
)

// heardDespiteGossip is how long after its failure in the ring a node must call to show that only its
// gossip has failed, for example behind a firewall.
const heardDespiteGossip = 2 * time.Second

// Gossip returns what the ring says about a node, or "" if the node takes no part in it.
func (n *Node) Gossip(node string) fsm.GossipStatus {
	seen := n.gossip.Status(node)
	heard := n.heartbeats.LastSeen(node)
	heardSince := heard.Sub(seen.Since) > heardDespiteGossip
	keepsFailing := seen.Unsteady && time.Since(heard) < usualSilence
	row, ok := n.state.Now().Nodes.Get(node)

	switch {
	case !ok:
		return ""
	case seen.Status == fsm.GossipFailed && (heardSince || keepsFailing):
		return ""
	case seen.Status == fsm.GossipLeft && heardSince && row.Up(): // it may still finish its runs after leaving
		return ""
	}

	return seen.Status
}

// GossipKey returns the key that currently encrypts gossip.
func (n *Node) GossipKey() []byte { return n.gossip.Keys()[0] }

// SetGossipKeys replaces the keys of gossip, and passes them on to the nodes that wait for orders. Each
// has 32 bytes. The first one encrypts from now on; all of them decrypt.
func (n *Node) SetGossipKeys(keys [][]byte) error {
	defer n.heartbeats.WakeNodes()
	return n.gossip.SetKeys(keys)
}

// addGossip lets a backup manager or a storage into the ring. It reads the keys before the state, so that
// a node whose request was waiting while it was removed doesn't get the next key.
func (n *Node) addGossip(o *fsm.Orders, node string) {
	v := n.state.Now()

	o.Gossip = nil
	row, ok := v.Nodes.Get(node)
	if !ok || !v.AgentMayGossip(row) {
		return
	}

	keys := n.gossip.Keys()
	var sums []string
	for _, key := range keys {
		sum := sha256.Sum256(key)
		sums = append(sums, string(sum[:]))
	}

	o.Gossip = &fsm.GossipAccess{Keys: keys, Managers: gossip.Managers(v)}
	o.Version = versionWith(o.Version, sums)
}

const (
	portCheckTimeout = time.Second
	portCheckEvery   = 2 * time.Second // for one node, however often members report it as failed
)

// portChecks finds the nodes whose process has ended. Gossip only says where to look: the evidence is
// that the node's machine refuses a connection to the port that the node itself has reported.
type portChecks struct {
	node    *Node
	term    context.Context
	running sync.WaitGroup

	mu   sync.Mutex
	last map[string]portCheck // by node
}

type portCheck struct {
	at      time.Time
	refused bool
}

// hasEnded reports whether the process of a node has ended. If gossip says so, it starts a check, which
// wakes the reconciler with its result.
func (c *portChecks) hasEnded(n *fsm.Node) bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	if !n.Up() || c.node.Gossip(n.ID) != fsm.GossipFailed {
		delete(c.last, n.ID)
		return false
	}

	last := c.last[n.ID]
	if time.Since(last.at) >= portCheckEvery {
		c.last[n.ID] = portCheck{time.Now(), last.refused}
		c.running.Go(func() { c.check(n) })
	}

	return last.refused
}

func (c *portChecks) check(n *fsm.Node) {
	ctx, cancel := context.WithTimeout(c.term, portCheckTimeout)
	defer cancel()

	conn, err := c.node.cfg.Network.Dial(ctx, n.Addresses.Gossip)
	if err == nil {
		conn.Close()
	}

	c.mu.Lock()
	c.last[n.ID] = portCheck{time.Now(), errors.Is(err, syscall.ECONNREFUSED)}
	c.mu.Unlock()

	c.node.wakeReconciler()
}
