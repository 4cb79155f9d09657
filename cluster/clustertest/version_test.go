package clustertest

import (
	"context"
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
