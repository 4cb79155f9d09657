package clustertest

import (
	"context"
	"strings"
	"testing"
	"time"

	"bcm/cluster/raftstore"
	"bcm/fsm"
	"bcm/fsm/command"
)

// The next version becomes active when the last manager supports it. From then on, each data
// directory has the new format.
func TestVersionIsRaised(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		for i, m := range c.Members {
			time.Sleep(time.Minute)
			if active := c.AnyRunning().State.Now().Version(); active != 1 {
				t.Fatalf("version %d is active, although only %d of 3 managers support the next one", active, i)
			}

			r := &command.ReportNode{
				ID:          m.ID,
				Addresses:   m.newNode().Addresses,
				Version:     "new",
				Understands: fsm.Version,
			}
			if err := m.Report(context.Background(), m.ID, r); err != nil {
				t.Fatal(err)
			}
		}

		c.Await("the newest version is active", func() bool {
			return c.AnyRunning().State.Now().Version() == fsm.Version
		})
		c.Settle()
		time.Sleep(5 * time.Second)

		for _, m := range c.Members {
			metadata, err := raftstore.Load(m.dir)
			if err != nil || metadata.Format != fsm.Version {
				t.Errorf("%s: the directory has format %d: %v", m.Name, metadata.Format, err)
			}
		}
	}, func(c *Cluster) { c.FormatVersion = 1 })
}

// A manager that is stopped may be about to go back to an older program.
func TestVersionWaitsForAStoppedManager(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		upgrade := func(m *Member) {
			r := &command.ReportNode{ID: m.ID, Addresses: m.newNode().Addresses, Understands: fsm.Version}
			if err := m.Report(context.Background(), m.ID, r); err != nil {
				t.Fatal(err)
			}
		}

		stopped := c.Follower()
		upgrade(stopped)
		stopped.Kill()
		time.Sleep(time.Minute)

		_, err := c.Follower().Apply(context.Background(), "system:test", &command.SetNotice{ID: stopped.ID})
		if err == nil || !strings.Contains(err.Error(), "does not understand this change yet") {
			t.Errorf("got %v, want the name of an older manager", err)
		}

		for _, m := range c.Running() {
			upgrade(m)
		}
		time.Sleep(time.Minute)

		_, err = c.Follower().Apply(context.Background(), "system:test", &command.SetNotice{ID: stopped.ID})
		if err == nil || !strings.Contains(err.Error(), "waits for manager "+stopped.Name) {
			t.Errorf("got %v, want the name of the stopped manager", err)
		}

		stopped.Start()
		c.Await("the newest version is active", func() bool { return stopped.State.Now().Version() == fsm.Version })
	}, func(c *Cluster) { c.FormatVersion = 1 })
}
