package sim

import (
	"context"
	"sync/atomic"

	"bcm/agent"
	"bcm/fsm"
)

// Turns limits the calls of a process that may need a new connection. Real nodes have a processor each. Thousands
// of simulated ones share one, and their handshakes would time out while they wait for it.
type Turns chan struct{}

// NewTurns returns the turns of one process.
func NewTurns() Turns { return make(Turns, 128) }

// Limit returns the managers for one node.
func (t Turns) Limit(managers agent.Cluster) agent.Cluster {
	return &limitedCluster{Cluster: managers, turns: t}
}

func (t Turns) take() (end func()) {
	t <- struct{}{}
	return func() { <-t }
}

type limitedCluster struct {
	agent.Cluster
	turns       Turns
	isConnected atomic.Bool
}

func (c *limitedCluster) Orders(ctx context.Context, node string, after uint64) (fsm.Orders, error) {
	if !c.isConnected.Load() {
		defer c.turns.take()()
		after = 0 // so that the manager answers at once
	}

	orders, err := c.Cluster.Orders(ctx, node, after)
	c.isConnected.Store(err == nil)

	return orders, err
}

func (c *limitedCluster) Report(ctx context.Context, node string, cmd fsm.Command) error {
	defer c.turns.take()()
	return c.Cluster.Report(ctx, node, cmd)
}
