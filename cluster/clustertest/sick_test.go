package clustertest

import (
	"context"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
)

const hangs = "the disk of /var/lib/bcm hangs"

// hangDisk makes all writes of a member wait, and reports that like its watcher.
func hangDisk(t *testing.T, m *Member) (repair func()) {
	ctx, cancel := context.WithCancel(t.Context())
	m.SetFault(func(op string) error {
		if strings.HasPrefix(op, "write") {
			<-ctx.Done()
		}
		return nil
	})

	go func() {
		for ; ctx.Err() == nil; time.Sleep(time.Second) {
			m.RecordDiskFault(m.ID, hangs)
		}
		m.RecordDiskFault(m.ID, "")
	}()

	return cancel
}

func TestLeaderWithAHangingDiskStandsAside(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		worker := c.AddNode("b1", fsm.RoleBackupManager)
		c.Settle()

		sick, other := c.Leader(), c.Follower()
		repair := hangDisk(t, sick)
		defer repair()

		go func() { _ = c.Write(t.Context(), sick) }() // blocks the main loop of raft
		time.Sleep(3 * time.Second)

		err := c.Write(t.Context(), other)
		if err != nil || sick.Leadership().IsLeader {
			t.Fatalf("got %v and %+v, want a write under another leader", err, sick.Leadership())
		}

		n, _ := other.State.Now().Nodes.Get(sick.ID)
		if n.Status != fsm.Degraded || n.Reason != hangs {
			t.Errorf("it is %s because of %q, want degraded because of %q", n.Status, n.Reason, hangs)
		}
		if _, err := sick.Orders(t.Context(), worker, 0, time.Second); err == nil {
			t.Error("it gives orders from a state that no longer changes")
		}

		repair()
		time.Sleep(15 * time.Second)

		if err := c.Write(t.Context(), sick); err != nil {
			t.Errorf("got %v after the repair, want a write", err)
		}

		n, _ = other.State.Now().Nodes.Get(sick.ID)
		if n.Status != fsm.Online || n.Sick {
			t.Errorf("it is %s after the repair, want online", n.Status)
		}
	})
}

// Standing aside would turn a slow cluster into one without a majority.
func TestManagerStaysIfTheOthersNeedIt(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		c.Settle()
		leader := c.Leader()
		c.Follower().Kill()
		time.Sleep(5 * time.Second)

		leader.RecordDiskFault(leader.ID, hangs)
		if err := c.Write(t.Context(), leader); err != nil {
			t.Errorf("got %v, want a write", err)
		}

		leader.RecordDiskFault(leader.ID, "")
	})
}
