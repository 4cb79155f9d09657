package clustertest

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/cluster"
	"bcm/cluster/raftstore"
	"bcm/fsm"
	"bcm/fsm/machine"
	"bcm/fsm/table"
)

// recoverAlone makes a stopped member the only one of its cluster.
func recoverAlone(t *testing.T, m *Member) *fsm.View {
	t.Helper()
	s, err := raftstore.OpenSurvivor(m.dir, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}

	v, err := s.Recover(machine.Recovery{At: table.At(time.Now())})
	if err := errors.Join(err, s.Close()); err != nil {
		t.Fatal(err)
	}

	return v
}

// After the loss of a majority, one manager continues with everything that it knows. Others
// join it, one with the name of a lost manager.
func TestRecoverFromLossOfMajority(t *testing.T) {
	for _, store := range []string{raftstore.WAL, raftstore.Bolt} {
		t.Run(store, func(t *testing.T) {
			Run(t, 3, func(t *testing.T, c *Cluster) {
				client(t, c, "before")
				left := c.Members[1]
				lost := []*Member{c.Members[0], c.Members[2]}
				c.Await("the survivor has the change", func() bool {
					_, ok := left.State.Now().Clients.Find("before")
					return ok
				})

				index := c.Leader().State.Now().Index
				for _, m := range c.Members {
					m.Kill()
				}

				v := recoverAlone(t, left)
				if v.Index <= index ||
					v.Epoch() == 0 ||
					v.Generation() != v.Epoch() ||
					v.Nodes.Count("role", fsm.RoleManager) != 1 {
					t.Errorf("recovered to index %d after %d, epoch %d, generation %d, with %d managers",
						v.Index, index, v.Epoch(),
						v.Generation(), v.Nodes.Count("role", fsm.RoleManager))
				}

				if _, broken := v.VerifyChain(); broken != "" {
					t.Errorf("the audit trail is broken at %s", broken)
				}

				left.Start()
				c.Await("it leads", func() bool { return c.Leader() == left })
				if _, ok := left.State.Now().Clients.Find("before"); !ok {
					t.Error("a change from before the recovery is gone")
				}

				client(t, c, "after")
				left.Restart() // with the new log
				c.Await("it leads again", func() bool { return c.Leader() == left })
				next := c.newMember()
				next.Name = lost[0].Name
				c.admit(next.newNode(), next.cert)
				next.Start()

				c.Await("the new manager has the whole state", func() bool {
					_, ok := next.State.Now().Clients.Find("after")
					return ok && next.Status().Leader == left.ID
				})
			}, func(c *Cluster) {
				c.skipCheck = true // most of its members are lost
				c.Configure = func(cfg *cluster.Config) { cfg.LogStore = store }
			})
		})
	}
}

// A recovery may be interrupted at any point, by a kill or a power cut, and may be repeated.
// The manager leads afterwards, with everything that it knew.
func TestInterruptedRecovery(t *testing.T) {
	for name, interrupt := range map[string]func(t *testing.T, m *Member){
		"before the old log is deleted": func(t *testing.T, m *Member) {
			before := t.TempDir()
			copyDir(t, m.dir, before)
			recoverAlone(t, m)
			copyDir(t, filepath.Join(m.dir, "snapshots"), filepath.Join(before, "snapshots"))

			if err := errors.Join(os.RemoveAll(m.dir), os.Mkdir(m.dir, 0o700)); err != nil {
				t.Fatal(err)
			}

			copyDir(t, before, m.dir)
		},
		"and run again": func(t *testing.T, m *Member) {
			recoverAlone(t, m)
			recoverAlone(t, m)
		},
	} {
		for _, store := range []string{raftstore.WAL, raftstore.Bolt} {
			t.Run(name+", "+store, func(t *testing.T) {
				Run(t, 3, func(t *testing.T, c *Cluster) {
					client(t, c, "before")
					left := c.Members[1]
					c.Await("it has the change, which needed only a majority", func() bool {
						_, ok := left.State.Now().Clients.Find("before")
						return ok
					})

					for _, m := range c.Members {
						m.Kill()
					}

					interrupt(t, left)
					left.Start()
					c.Await("it leads", func() bool { return c.Leader() == left })

					if _, ok := left.State.Now().Clients.Find("before"); !ok {
						t.Error("a change from before the recovery is gone")
					}

					client(t, c, "after")
					left.Restart()
					c.Await("it leads again", func() bool { return c.Leader() == left })
				}, func(c *Cluster) {
					c.skipCheck = true
					c.Configure = func(cfg *cluster.Config) { cfg.LogStore = store }
				})
			})
		}
	}
}

// copyDir copies the files of a directory into another one.
func copyDir(t *testing.T, from, to string) {
	t.Helper()
	err := filepath.WalkDir(from, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(from, path)
		if err != nil || e.IsDir() {
			return errors.Join(err, os.MkdirAll(filepath.Join(to, rel), 0o700))
		}

		data, err := os.ReadFile(path)
		return errors.Join(err, os.WriteFile(filepath.Join(to, rel), data, 0o600))
	})
	if err != nil {
		t.Fatal(err)
	}
}

// Managers that were given up form a majority among themselves when they return. They must
// stop, and leave the recovered cluster alone.
func TestManagersReturnAfterRecovery(t *testing.T) {
	for name, count := range map[string]int{"one": 1, "a majority": 2} {
		t.Run(name, func(t *testing.T) {
			Run(t, 3, func(t *testing.T, c *Cluster) {
				for _, m := range c.Members {
					m.Kill()
				}

				left := c.Members[0]
				recoverAlone(t, left)
				left.Start()
				c.Await("it leads", func() bool { return c.Leader() == left })
				client(t, c, "new")
				term := left.Status().Term

				for _, m := range c.Members[1 : 1+count] {
					m.Start()
				}

				for _, m := range c.Members[1 : 1+count] {
					err := m.Wait()
					if !errors.Is(err, cluster.ErrRemoved) || !strings.Contains(err.Error(), "join again") {
						t.Errorf("%s stopped with %v", m.Name, err)
					}
					m.Kill()
				}

				s := left.Status()
				if !s.IsLeader || s.Term != term {
					t.Errorf("the recovered cluster was disturbed: %+v", s)
				}

				client(t, c, "newer")
			}, func(c *Cluster) { c.skipCheck = true })
		})
	}
}

func TestRecoverRefuses(t *testing.T) {
	Run(t, 1, func(t *testing.T, c *Cluster) {
		m := c.newMember()
		if _, err := raftstore.OpenSurvivor(m.dir, hclog.NewNullLogger()); !errors.Is(err, raftstore.ErrLogGone) {
			t.Errorf("a manager that was never started: %v", err)
		}
		_, err := raftstore.OpenSurvivor(t.TempDir(), hclog.NewNullLogger())
		if !errors.Is(err, raftstore.ErrNoMember) {
			t.Errorf("an empty directory: %v", err)
		}
		if err := c.Write(context.Background(), c.AnyRunning()); err != nil {
			t.Error(err)
		}
	}, func(c *Cluster) { c.skipCheck = true })
}
