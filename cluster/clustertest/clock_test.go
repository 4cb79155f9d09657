package clustertest

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/cluster"
	"bcm/cluster/clock"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

const year = 365 * 24 * time.Hour

// expiry is a plan that wants to delete a backup whenever the clock is far ahead of the bubble's,
// as a retention would.
type expiry struct{ tried atomic.Bool }

func (e *expiry) install(c *Cluster) {
	c.Plans = map[string]cluster.Plan{"retain": func(v *fsm.View, now time.Time) ([]fsm.Command, time.Time) {
		if time.Until(now) < 2*time.Hour {
			return nil, now.Add(time.Second)
		}
		return []fsm.Command{&command.DeleteBackup{ID: "old"}}, now.Add(time.Second)
	}}

	c.LogLevel, c.LogTo = hclog.Warn, e
}

// Write watches the log for the refusal of the command, whose backup doesn't exist.
func (e *expiry) Write(line []byte) (int, error) {
	if strings.Contains(string(line), "commands of a plan refused") {
		e.tried.Store(true)
	}
	return len(line), nil
}

func oneMachine(c *Cluster) { c.Configure = func(cfg *cluster.Config) { cfg.Machine = "host" } }

// tellTime lets an agent call for half a minute, with a clock that is ahead.
func tellTime(c *Cluster, node, machine string, ahead time.Duration) {
	for range 10 {
		c.AnyRunning().RecordClock(clock.Reading{Node: node, Machine: machine, Time: table.At(time.Now().Add(ahead))})
		time.Sleep(3 * time.Second)
	}
}

func mustWrite(t *testing.T, c *Cluster) {
	t.Helper()
	if err := c.Write(context.Background(), c.AnyRunning()); err != nil {
		t.Fatal(err)
	}
}

func awaitRightTime(c *Cluster) {
	c.Await("the cluster's time is right", func() bool {
		v := c.AnyRunning().State.Now()
		return v.TimeIsSure(table.At(time.Now()))
	})
}

func TestNothingExpiresAfterStep(t *testing.T) {
	steps := map[string]func(m *Member){
		"at a start": func(m *Member) {
			m.Kill()
			m.SetClock(year)
			m.Start()
		},
		"while it runs": func(m *Member) { m.SetClock(year) },
		"in steps of half a minute": func(m *Member) {
			for i := range 300 {
				m.SetClock(time.Duration(i) * 30 * time.Second)
				time.Sleep(200 * time.Millisecond)
			}
		},
		"at many starts": func(m *Member) {
			for i := range 7 {
				m.Kill()
				m.SetClock(time.Duration(i) * 25 * time.Minute)
				m.Start()
				time.Sleep(3 * time.Second)
			}
		},
	}

	for name, step := range steps {
		t.Run(name, func(t *testing.T) {
			var plan expiry
			Run(t, 1, func(t *testing.T, c *Cluster) {
				step(c.Members[0])
				mustWrite(t, c)
				time.Sleep(time.Minute)
				if plan.tried.Load() || !c.Members[0].State.Now().Clock().Unconfirmed() {
					t.Fatalf("deletion tried: %v; %+v", plan.tried.Load(), c.Members[0].State.Now().Clock())
				}

				c.Members[0].SetClock(0)
				awaitRightTime(c)
			}, plan.install)
		})
	}
}

func TestWhoConfirmsTheTime(t *testing.T) {
	var storage string
	agent := func(machine string, ahead time.Duration) func(*testing.T, *Cluster) {
		return func(_ *testing.T, c *Cluster) { tellTime(c, storage, machine, ahead) }
	}
	wait := func(*testing.T, *Cluster) { time.Sleep(30 * time.Second) }
	person := func(t *testing.T, c *Cluster) {
		confirm := &command.ConfirmTime{Time: table.At(time.Now().Add(year))}
		if _, err := c.AnyRunning().Apply(context.Background(), "user:admin", confirm); err != nil {
			t.Fatal(err)
		}
	}

	for name, tc := range map[string]struct {
		managers int
		machines func(*Cluster)
		then     func(*testing.T, *Cluster)
		want     bool
	}{
		"managers on three machines":    {3, func(*Cluster) {}, wait, true},
		"managers on one machine":       {3, oneMachine, wait, false},
		"an agent on another machine":   {1, oneMachine, agent("other", year), true},
		"an agent on the same machine":  {1, oneMachine, agent("host", year), false},
		"an agent on an unknown system": {1, oneMachine, agent("", year), false},
		"an agent that disagrees":       {1, oneMachine, agent("other", 0), false},
		"a person":                      {1, oneMachine, person, true},
	} {
		t.Run(name, func(t *testing.T) {
			var plan expiry
			Run(t, tc.managers, func(t *testing.T, c *Cluster) {
				storage = c.AddNode("s", fsm.RoleStorage)
				time.Sleep(2 * time.Second) // activates the newest version
				for _, m := range c.Members {
					m.Kill()
					m.SetClock(year)
				}
				for _, m := range c.Members {
					m.Start()
				}

				mustWrite(t, c)
				tc.then(t, c)
				time.Sleep(3 * time.Second)
				if got := plan.tried.Load(); got != tc.want {
					t.Errorf("the deletion was tried: %v", got)
				}
			}, plan.install, tc.machines)
		})
	}
}

func TestEachStepIsWitnessedAnew(t *testing.T) {
	var plan expiry
	Run(t, 1, func(t *testing.T, c *Cluster) {
		storage, m := c.AddNode("s", fsm.RoleStorage), c.Members[0]
		time.Sleep(2100 * time.Millisecond) // activates the newest version

		for _, ahead := range []time.Duration{3 * time.Hour, year / 2, year} {
			m.SetClock(ahead)
			for range 5 {
				m.RecordClock(clock.Reading{Node: storage, Machine: "other", Time: table.At(time.Now().Add(ahead))})
				time.Sleep(3 * time.Second)
			}
		}

		if plan.tried.Load() {
			t.Error("got a deletion before the clocks had settled")
		}

		tellTime(c, storage, "other", year)
		c.Await("the time is confirmed", plan.tried.Load)
	}, plan.install)
}

func TestWrongClockDoesNotLead(t *testing.T) {
	for _, ahead := range []time.Duration{2 * time.Hour, -2 * time.Hour} {
		Run(t, 3, func(t *testing.T, c *Cluster) {
			wrong := c.Leader()
			wrong.SetClock(ahead)
			mustWrite(t, c)
			c.Await("another manager leads", func() bool { return c.Leader() != nil && c.Leader() != wrong })
			time.Sleep(2 * time.Second)

			for _, m := range c.Leader().Status().Members {
				named := strings.Contains(m.Clock, "2 hours")
				if named != (m.ID == wrong.ID) || named == m.Healthy {
					t.Errorf("%+v", m)
				}
			}

			err := c.Leader().TransferLeadership(context.Background(), wrong.ID)
			if fsm.CodeOf(err) != fsm.Conflict || !strings.Contains(err.Error(), "clock") {
				t.Errorf("a transfer to the wrong clock: %v", err)
			}

			// Only the wrong manager has the newest entry, so it wins the election.
			leader, other := c.Leader(), c.Follower()
			for _, m := range c.Members {
				if m != wrong && m != leader {
					other = m
				}
			}

			other.Kill()
			mustWrite(t, c)
			leader.Kill()
			wrong.Restart()
			other.Start()
			mustWrite(t, c)

			v := other.State.Now()
			if c.Leader() != other || time.Since(v.At.Time()).Abs() > time.Minute || v.Clock().Skipped > 0 {
				t.Errorf("%s leads at %s: %+v", c.Leader().Name, v.At, v.Clock())
			}
		}, oneMachine)
	}
}

func TestOnlyManagerLeadsWithWrongClock(t *testing.T) {
	Run(t, 1, func(t *testing.T, c *Cluster) {
		m := c.Members[0]
		storage := c.AddNode("s", fsm.RoleStorage)
		m.SetClock(2 * time.Hour)
		tellTime(c, storage, "other", 0)
		mustWrite(t, c)

		wrong := m.WrongClocks()
		if len(wrong) != 1 || wrong[m.ID] != 2*time.Hour {
			t.Errorf("the wrong clocks are %v", wrong)
		}
	})
}

// The wrong time was confirmed, so it only comes back when other machines agree.
func TestConfirmedTimeComesBack(t *testing.T) {
	Run(t, 1, func(t *testing.T, c *Cluster) {
		m := c.Members[0]
		storage := c.AddNode("s", fsm.RoleStorage)
		m.SetClock(year)
		tellTime(c, storage, "other", year)
		m.SetClock(0)
		m.Restart()

		_, err := m.Apply(context.Background(), "node:"+storage, &command.LeaveNode{ID: storage})
		if err != nil {
			t.Fatal(err)
		}
		c.Await("the restarted node is online", func() bool {
			m.Seen(storage)
			return status(c, storage) == fsm.Online
		})

		time.Sleep(time.Minute)
		if m.TimeIsSure() {
			t.Fatal("one clock has taken the time back")
		}

		tellTime(c, storage, "other", 0)
		awaitRightTime(c)
	})
}

func TestIdleTimeIsNoStep(t *testing.T) {
	Run(t, 1, func(t *testing.T, c *Cluster) {
		time.Sleep(fsm.MaxSkipped + 10*time.Minute)
		c.Members[0].Restart()
		mustWrite(t, c)

		if got := c.Members[0].State.Now().Clock(); got.Skipped > fsm.MaxClockSkew {
			t.Errorf("%+v", got)
		}
	})
}
