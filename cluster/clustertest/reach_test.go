package clustertest

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

// Only a backup manager can connect to the storage, and it talks to a follower.
func TestAllManagersKnowWhetherAStorageIsReached(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		storage, worker := c.AddNode("s1", fsm.RoleStorage), c.AddNode("b1", fsm.RoleBackupManager)
		c.Settle()
		leader, follower := c.Leader(), c.Follower()
		address := fsm.Addresses{Storage: "s1:7446"}
		report := &command.ReportNode{ID: storage, Addresses: address, Understands: fsm.Version}
		if _, err := leader.Apply(t.Context(), "node:"+storage, report); err != nil {
			t.Fatal(err)
		}

		ctx, cancel := context.WithCancel(t.Context())
		var nodes sync.WaitGroup
		defer nodes.Wait()
		defer cancel()

		var open atomic.Bool
		nodes.Go(func() { answerProbes(ctx, leader, leader.ID, func() bool { return false }) })
		nodes.Go(func() { answerProbes(ctx, follower, worker, open.Load) })
		nodes.Go(func() {
			for ctx.Err() == nil { // the storage's own word doesn't count
				leader.Seen(storage)
				leader.RecordProbe(storage, fsm.AddressProbe{Storage: storage, Address: "s1:7446"})
				time.Sleep(time.Second)
			}
		})

		expect := func(after time.Duration, reached bool, status fsm.NodeStatus) {
			t.Helper()
			time.Sleep(after)
			for _, m := range c.Running() {
				n, _ := m.State.Now().Nodes.Get(storage)
				explained := strings.HasSuffix(n.Reason, "says: refused")
				if m.HasReached(storage) != reached || n.Status != status || explained != n.IsUnreachable() {
					t.Fatalf("%s: reached %v, %s: %s", m.Name, m.HasReached(storage), n.Status, n.Reason)
				}
			}
		}

		expect(10*time.Second, false, fsm.Online)
		expect(15*time.Second, false, fsm.Degraded)
		open.Store(true)
		expect(6*time.Second, true, fsm.Online)

		index := leader.State.Now().Nodes.LastIndex()
		expect(time.Minute, true, fsm.Online)
		if leader.State.Now().Nodes.LastIndex() != index {
			t.Error("probes that change nothing were written to the log")
		}

		open.Store(false)
		expect(35*time.Second, false, fsm.Degraded)
	})
}

// answerProbes asks a manager for the orders of a node, and answers their probes, until ctx ends.
func answerProbes(ctx context.Context, m *Member, node string, reaches func() bool) {
	for after := uint64(0); ctx.Err() == nil; {
		o, _ := m.Orders(ctx, node, after, 3*time.Second)
		after = o.Version
		for _, storage := range o.Probes {
			p := fsm.AddressProbe{Storage: storage.ID, Address: storage.Address}
			if !reaches() {
				p.Error = "refused"
			}
			m.RecordProbe(node, p)
		}
	}
}
