package rest

import (
	"fmt"
	"time"

	"bcm/internal/backoff"
)

// spreadWithin is how long a revocation waits until the heartbeats of the other managers confirm it.
const spreadWithin = time.Second

// noteManagersBehind tells the user which managers don't have a revocation yet.
func (c *Call) noteManagersBehind() {
	if c.revokedAt == 0 {
		return
	}

	ctx := c.Context()
	behind, mayCatchUp := c.managersBehind()
	for began := time.Now(); mayCatchUp && time.Since(began) < spreadWithin; {
		if backoff.Sleep(ctx, leaderPoll) != nil {
			return
		}
		behind, mayCatchUp = c.managersBehind()
	}

	for _, name := range behind {
		c.Notice(fmt.Sprintf("manager %s doesn't have this change yet; "+
			"if it runs and reaches no manager with a leader, it still allows the old access", name))
	}
}

// managersBehind returns the names of the managers that lack the revocation, and whether one of them is healthy.
func (c *Call) managersBehind() (names []string, mayCatchUp bool) {
	for _, m := range c.Cluster.Status().Members {
		if m.Name != c.Name && m.Name != "" && m.LastIndex < c.revokedAt {
			names = append(names, m.Name)
			mayCatchUp = mayCatchUp || m.Healthy
		}
	}

	return names, mayCatchUp
}
