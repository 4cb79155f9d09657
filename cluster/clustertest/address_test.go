package clustertest

import (
	"context"
	"fmt"
	"testing"

	"bcm/cluster"
	"bcm/fsm"
)

// move restarts members on other hosts, waits until the cluster has settled, and writes.
func (c *Cluster) move(members ...*Member) {
	for _, m := range members {
		m.Kill()
	}

	var known []fsm.Peer
	for _, m := range c.Members {
		known = append(known, fsm.Peer{ID: m.ID, Address: fmt.Sprintf("%s:%d", m.Host, memberPort)})
	}

	for _, m := range members {
		m.knownManagers = known
		m.Host = "10.0.9" + m.Host[len("10.0.0"):]
	}

	for _, m := range members {
		m.Start()
	}

	c.Settle()
	if err := c.Write(context.Background(), c.AnyRunning()); err != nil {
		c.t.Error(err)
	}
}

// The other managers find a manager with a new address, even if it is the leader.
func TestOneManagerMoves(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		for _, m := range []*Member{c.Members[0], c.Leader(), c.Follower()} {
			if m.Host[:6] == "10.0.9" {
				continue
			}
			c.move(m)
		}
	})
}

// If all managers have new addresses, they find each other once the address of one of them is
// known.
func TestAllManagersMove(t *testing.T) {
	seed := ""
	Run(t, 3, func(t *testing.T, c *Cluster) {
		seed = fmt.Sprintf("10.0.9.2:%d", memberPort)
		c.move(c.Members...)
	}, func(c *Cluster) {
		c.Configure = func(cfg *cluster.Config) {
			cfg.FindManagers = func(context.Context) []string {
				if seed == "" {
					return nil
				}
				return []string{seed}
			}
		}
	})
}
