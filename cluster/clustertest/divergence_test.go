package clustertest

import (
	"errors"
	"strings"
	"testing"
	"time"

	"bcm/cluster"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
)

// named returns the names of the managers for which ok returns true.
func named(s cluster.Status, ok func(cluster.Member) bool) string {
	var names []string
	for _, m := range s.Members {
		if ok(m) {
			names = append(names, m.Name)
		}
	}

	return strings.Join(names, " ")
}

// A leader whose state differs from that of the others hands over the leadership.
func TestDamagedLeaderHandsOver(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		c.skipCheck = true // the states stay different
		damaged := c.Leader()
		corrupt(t, damaged)
		c.Await("another leads", func() bool { return c.Leader() != nil && c.Leader() != damaged })
		time.Sleep(10 * time.Second)

		if c.Leader() == damaged {
			t.Error("it leads again")
		}

		for _, m := range c.Members {
			if got := named(m.Status(), func(m cluster.Member) bool { return m.Damaged }); got != damaged.Name {
				t.Errorf("%s considers the state of %q damaged", m.Name, got)
			}
		}

		writeDelay(t, c, c.Leader())
	})
}

// corrupt changes the state of a member without an entry in the log.
func corrupt(t *testing.T, m *Member) {
	t.Helper()
	e, err := machine.NewEntry(t.Context(), "system:fault", &command.PutSetting{Name: "flipped", Value: []byte{1}})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := m.State.Replay(m.State.Now().Index, e); err != nil {
		t.Fatal(err)
	}
}

// The managers detect when the state of one of them has changed by itself. That one can be
// replaced like a failed one.
func TestDamagedStateIsDetected(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		standby, damaged := c.Add(), c.Follower()
		if damaged == standby {
			damaged = c.Members[1]
		}

		c.Settle()
		for _, m := range c.Members {
			if ids := divergedManagers(m); len(ids) > 0 {
				t.Fatalf("%s considers the states of %v different", m.Name, ids)
			}
		}

		corrupt(t, damaged)
		c.Await("the others detect it", func() bool {
			ids := divergedManagers(c.Leader())
			return len(ids) == 1 && ids[0] == damaged.ID && len(divergedManagers(damaged)) == len(c.Members)-1
		})

		c.Await("it counts as failed", func() bool {
			s := c.Leader().Status()
			return s.FailureTolerance == 0 &&
				named(s, func(m cluster.Member) bool { return m.Damaged && !m.Healthy }) == damaged.Name
		})

		err := c.Leader().TransferLeadership(t.Context(), damaged.ID)
		if fsm.CodeOf(err) != fsm.Conflict || !strings.Contains(err.Error(), "join again") {
			t.Errorf("a hand-over to the damaged manager: %v", err)
		}

		remove(t, c, damaged)
		if err := damaged.Wait(); !errors.Is(err, cluster.ErrRemoved) {
			t.Errorf("the member stopped with %v", err)
		}

		damaged.Kill()
		c.Await("the others agree", func() bool { return len(divergedManagers(c.Leader())) == 0 })
	})
}
