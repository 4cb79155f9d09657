package clustertest

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/cluster"
	"bcm/cluster/raftstore"
	"bcm/fsm"
	"bcm/fsm/command"
)

// eachLog runs a test with each log format. The managers take snapshots early and keep few
// entries after them.
func eachLog(t *testing.T, test func(t *testing.T, c *Cluster)) {
	for _, store := range []string{raftstore.WAL, raftstore.Bolt} {
		t.Run(store, func(t *testing.T) {
			Run(t, 3, test, func(c *Cluster) {
				c.Configure = func(cfg *cluster.Config) {
					cfg.LogStore = store
					cfg.SnapshotInterval = time.Second
					cfg.SnapshotThreshold = 20
					cfg.TrailingLogs = 10
				}
			})
		})
	}
}

// writeMany makes enough changes for the log to be compacted.
func writeMany(t *testing.T, c *Cluster) {
	t.Helper()
	for range 60 {
		if err := c.Write(context.Background(), c.Leader()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(50 * time.Millisecond)
	}

	time.Sleep(3 * time.Second)
}

// A follower is killed while it installs a snapshot from the leader: the snapshot is complete,
// but raft has not emptied the old log yet.
func TestKillDuringSnapshotInstallation(t *testing.T) {
	eachLog(t, func(t *testing.T, c *Cluster) {
		late := c.Follower()
		late.Kill()
		writeMany(t, c)
		all, err := filepath.Glob(filepath.Join(c.Leader().dir, "snapshots", "*-*-*"))
		if err != nil || len(all) == 0 {
			t.Fatalf("%d snapshots, %v", len(all), err)
		}

		newest := slices.MaxFunc(all, func(a, b string) int { // the names end with the time
			return strings.Compare(a[strings.LastIndex(a, "-"):], b[strings.LastIndex(b, "-"):])
		})
		if err := os.CopyFS(filepath.Join(late.dir, "snapshots", filepath.Base(newest)), os.DirFS(newest)); err != nil {
			t.Fatal(err)
		}

		c.Leader().Restart() // so that another term begins
		c.Await("a leader", func() bool { return c.Leader() != nil })
		late.Start()
		c.Settle()
		late.Restart()
		c.Settle()
	})
}

func TestViewWaitsForALongReplay(t *testing.T) {
	Run(t, 1, func(t *testing.T, c *Cluster) {
		m := c.Leader()
		writeMany(t, c)
		before := m.State.Now().Index

		m.Kill()
		m.SetFault(func(op string) error {
			if op == "read log" {
				time.Sleep(time.Second)
			}
			return nil
		})
		m.Start()
		defer m.SetFault(nil)

		request := context.WithValue(t.Context(), http.ServerContextKey, &http.Server{})
		hurried, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()

		for _, ctx := range []context.Context{hurried, request} {
			if _, err := m.View(ctx, fsm.Local()); fsm.CodeOf(err) != fsm.Unavailable {
				t.Errorf("during the replay: got %v, want no view", err)
			}
		}

		v, err := m.View(t.Context(), fsm.Local())
		if err != nil || v.Index < before {
			t.Fatalf("got the error %v at index %d, want a view at %d", err, m.State.Now().Index, before)
		}
	})
}

// Restoring a snapshot leaves a gap in the leader's log.
func TestRestartAfterRestore(t *testing.T) {
	eachLog(t, func(t *testing.T, c *Cluster) {
		ctx := context.Background()
		if err := c.Write(ctx, c.Leader()); err != nil {
			t.Fatal(err)
		}
		data := save(t, c)
		if err := c.Leader().RestoreSnapshot(ctx, bytes.NewReader(data)); err != nil {
			t.Fatal(err)
		}

		c.Settle()
		for _, m := range c.Members {
			m.Restart()
			c.Settle()
		}

		late := c.Follower()
		late.Kill()
		writeMany(t, c)
		late.Start()
		c.Settle()
	})
}

// A manager has to replace its last entries while its disk is full. It does so once there is space.
func TestFullDiskDuringReplacement(t *testing.T) {
	eachLog(t, func(t *testing.T, c *Cluster) {
		old := c.Leader()
		c.Partition(old)

		for range 5 {
			go func() {
				ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
				defer cancel()
				_, _ = old.Apply(ctx, "system:test", &command.PutSetting{Name: "lost", Value: []byte("x")})
			}()
		}

		time.Sleep(3 * time.Second)
		other := c.Members[0]
		if other == old {
			other = c.Members[1]
		}

		for range 5 {
			if err := c.Write(context.Background(), other); err != nil {
				t.Fatal(err)
			}
		}

		old.SetFreeBytes(1 << 20)
		time.Sleep(time.Second)
		c.Heal()
		time.Sleep(5 * time.Second)

		if old.State.Now().Index >= c.Leader().State.Now().Index {
			t.Error("entries were written to a full disk")
		}

		old.SetFreeBytes(1 << 40)
		c.Settle()
	})
}

// The disk fills up while a change is waiting to be written to the log. The change is refused,
// and the caller learns that nothing was changed.
func TestDiskFullWhileWriting(t *testing.T) {
	eachLog(t, func(t *testing.T, c *Cluster) {
		leader := c.Leader()
		c.faults++
		leader.SetFault(func(op string) error {
			if op == "write log" {
				time.Sleep(time.Second)
			}
			return nil
		})

		ctx := context.Background()
		first, second := make(chan error, 1), make(chan error, 1)
		go func() { first <- c.Write(ctx, leader) }()
		time.Sleep(100 * time.Millisecond)
		go func() { second <- c.Write(ctx, leader) }()
		time.Sleep(100 * time.Millisecond)

		for _, m := range c.Members {
			m.SetFreeBytes(1 << 20)
		}

		time.Sleep(3 * time.Second)
		leader.SetFault(nil)
		if err := <-second; fsm.CodeOf(err) != fsm.NoRoom {
			t.Errorf("the change after the disk was full: %v", err)
		}

		for _, m := range c.Members {
			m.SetFreeBytes(1 << 40)
		}

		err := <-first
		if err != nil && fsm.CodeOf(err) != fsm.OutcomeUnknown {
			t.Errorf("the change before that: %v", err)
		}

		time.Sleep(time.Second) // until the disks are measured again
	})
}

// A manager that was offline receives megabytes of entries over a slow connection.
func TestLaggingFollowerBehindSlowConnection(t *testing.T) {
	for _, store := range []string{raftstore.WAL, raftstore.Bolt} {
		t.Run(store, func(t *testing.T) {
			Run(t, 3, func(t *testing.T, c *Cluster) {
				late, leader := c.Follower(), c.Leader()
				late.Kill()

				for i, size := range []int{
					1 << 20, 1 << 20, 600 << 10, 100, 300 << 10, 100 << 10, 100 << 10, 100 << 10,
				} {
					value := strings.Repeat("x", size)
					if err := c.Put(context.Background(), leader, "large."+string(rune('a'+i)), value); err != nil {
						t.Fatal(err)
					}
				}

				c.Net.LimitRate(leader.Host, late.Host, 64<<10)
				late.Start()

				for range 5 {
					time.Sleep(30 * time.Second)
				}

				c.Settle()
			}, func(c *Cluster) { c.Configure = func(cfg *cluster.Config) { cfg.LogStore = store } })
		})
	}
}

// A byte of an old entry changes while its manager is stopped. The manager refuses to start,
// and the error says what to do.
func TestDamagedLogEntry(t *testing.T) {
	for _, store := range []string{raftstore.WAL, raftstore.Bolt} {
		t.Run(store, func(t *testing.T) {
			Run(t, 3, func(t *testing.T, c *Cluster) {
				bad := c.Follower()
				client(t, c, "cli-stop")

				for range 3 {
					if err := c.Write(context.Background(), c.Leader()); err != nil {
						t.Fatal(err)
					}
				}

				c.Settle()
				bad.Kill()
				files, err := filepath.Glob(filepath.Join(bad.dir, "wal", "*.wal"))
				if err != nil {
					t.Fatal(err)
				}

				for _, path := range append(files, filepath.Join(bad.dir, "raft.db")) {
					data, err := os.ReadFile(path)
					if err != nil {
						t.Fatal(err)
					}
					err = os.WriteFile(path, bytes.ReplaceAll(data, []byte("cli-stop"), []byte("clX-stop")), 0o600)
					if err != nil {
						t.Fatal(err)
					}
				}

				err = bad.TryStart()
				if !errors.Is(err, raftstore.ErrDamaged) || !strings.Contains(err.Error(), "join again") {
					t.Errorf("starting it returned %v", err)
				}

				remove(t, c, bad)
				writeDelay(t, c, c.AnyRunning())
			}, func(c *Cluster) { c.Configure = func(cfg *cluster.Config) { cfg.LogStore = store } })
		})
	}
}

// The status of a manager with a full disk contains the reason, and the manager counts as failed.
func TestStatusOfFullManager(t *testing.T) {
	tests := map[string]struct {
		fill, free func(m *Member)
		says, warn string
	}{
		"bytes": {
			fill: func(m *Member) { m.SetFreeBytes(1 << 20) },
			free: func(m *Member) { m.SetFreeBytes(600 << 20) },
			says: "less than 256 MiB free",
			warn: "600 MiB free",
		},
		"inodes": {
			fill: func(m *Member) { m.SetFreeInodes(3) },
			free: func(m *Member) { m.SetFreeInodes(1000) },
			says: "3 free inodes",
			warn: "1000 free inodes",
		},
	}

	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			Run(t, 3, func(t *testing.T, c *Cluster) {
				full := c.Follower()
				at := func() (cluster.Member, *fsm.Node) {
					for _, m := range c.Leader().Status().Members {
						if m.ID == full.ID {
							n, _ := c.Leader().State.Now().Nodes.Get(m.ID)
							return m, n
						}
					}

					return cluster.Member{}, &fsm.Node{}
				}

				tt.fill(full)
				c.Await("the status contains the reason", func() bool {
					m, n := at()
					return strings.Contains(m.Full, tt.says) &&
						!m.Healthy &&
						n.Status == fsm.Degraded &&
						strings.Contains(n.Reason, tt.says) &&
						c.Leader().Status().FailureTolerance == 0
				})

				tt.free(full)
				c.Await("the status contains the warning", func() bool {
					m, n := at()
					return strings.Contains(m.Low, tt.warn) && m.Full == "" && m.Healthy && n.Status == fsm.Online
				})

				full.SetFreeBytes(1 << 40)
				full.SetFreeInodes(1 << 20)
				c.Await("the warning disappears", func() bool {
					m, _ := at()
					return m.Low == ""
				})
			})
		})
	}
}
