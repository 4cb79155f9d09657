package cluster

import (
	"reflect"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// scaleTimeouts lengthens raft's timeouts above 2,000 nodes. With so many connections, a busy manager can pause
// for longer than the usual timeouts, and an election would only add to the load.
//
// Raft reads the leader's lease anew for each check, but ReloadConfig can't change it. So this function replaces the
// private configuration. It must not run beside ReloadConfig.
func scaleTimeouts(r *raft.Raft, configured *Config, nodes int) {
	const manyNodes, perNode, longest = 2000, 150 * time.Microsecond, 1500 * time.Millisecond

	var least time.Duration
	if nodes > manyNodes {
		least = min(time.Duration(nodes)*perNode, longest)
	}

	stored := (*atomic.Value)(reflect.ValueOf(r).Elem().FieldByName("conf").Addr().UnsafePointer())
	c, _ := stored.Load().(raft.Config)
	c.HeartbeatTimeout = max(configured.HeartbeatTimeout, least)
	c.ElectionTimeout = max(configured.ElectionTimeout, least)
	c.LeaderLeaseTimeout = max(configured.LeaderLease, least)
	stored.Store(c)
}
