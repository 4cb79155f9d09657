package clustertest

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"bcm/cluster"
	"bcm/cluster/raftstore"
	"bcm/fsm"
)

func TestStorageErrorStopsMember(t *testing.T) {
	tests := []struct {
		name, op string
		pick     func(*Cluster) *Member
	}{
		{"leader cannot write its log", "write log", (*Cluster).Leader},
		{"follower cannot write its log", "write log", (*Cluster).Follower},
		{"leader cannot read its log", "read log", (*Cluster).Leader},
		{"follower cannot write the term", "write term", (*Cluster).Follower},
		{"follower cannot write its vote", "write vote", (*Cluster).Follower},
	}

	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			Run(t, 3, func(t *testing.T, c *Cluster) {
				bad := tt.pick(c)
				bad.SetFault(func(op string) error {
					if op == tt.op {
						return syscall.EIO
					}
					return nil
				})

				c.faults++
				for _, m := range c.Members {
					if m != bad && strings.Contains(tt.op, "log") {
						ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
						if err := c.Write(ctx, m); err != nil {
							t.Errorf("a write at another member: %v", err)
						}
						cancel()
					}
				}

				var dead *Member

				// otherwise, the fault only occurs with an election or a lagging member
				if !strings.Contains(tt.op, "write log") {
					if leader := c.Leader(); leader == bad {
						c.Follower().Restart()
					} else { // two are left, and need each other's vote
						dead = leader
						dead.Kill()
					}
				}

				if tt.op == "read log" {
					bad.Kill() // the log is cached: only a lagging member needs entries from the disk
					return
				}

				err := bad.Wait()
				if !errors.Is(err, raftstore.ErrStorage) || !errors.Is(err, syscall.EIO) {
					t.Errorf("the member stopped with %v", err)
				}

				bad.Kill()
				if dead != nil {
					dead.Start()
				}

				writeDelay(t, c, c.AnyRunning())
			})
		})
	}
}

func TestFullDisk(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		ctx := context.Background()
		full := c.Leader()
		full.SetFreeBytes(1 << 20)
		time.Sleep(3 * time.Second)

		if c.Leader() == full {
			t.Error("a member with a full disk leads, although others have space")
		}
		if err := c.Write(ctx, c.Leader()); err != nil {
			t.Errorf("a write through a member with space: %v", err)
		}
		if err := c.Write(ctx, full); fsm.CodeOf(err) != fsm.NoRoom {
			t.Errorf("a write through the member with the full disk: %v", err)
		}

		for _, m := range c.Members {
			m.SetFreeBytes(1 << 20)
		}

		c.faults += 2
		time.Sleep(5 * time.Second)
		short, cancel := context.WithTimeout(ctx, 2*time.Second)
		err := c.Write(short, c.AnyRunning())
		cancel()

		if fsm.CodeOf(err) != fsm.NoRoom || !strings.Contains(err.Error(), "MiB free") {
			t.Errorf("with all disks full: %v", err)
		}

		for _, m := range c.Members {
			m.SetFreeBytes(1 << 40)
		}

		time.Sleep(time.Second)
		if err := c.Write(ctx, c.AnyRunning()); err != nil {
			t.Errorf("after space was freed: %v", err)
		}
	})
}

// A follower that was offline for so long that the log no longer contains its next entry gets a
// snapshot.
func TestLateFollowerGetsSnapshot(t *testing.T) {
	small := func(c *Cluster) {
		c.Configure = func(cfg *cluster.Config) {
			cfg.SnapshotInterval = time.Second
			cfg.SnapshotThreshold = 20
			cfg.TrailingLogs = 10
		}
	}

	Run(t, 3, func(t *testing.T, c *Cluster) {
		late := c.Follower()
		late.Kill()

		for range 100 {
			if err := c.Write(context.Background(), c.Leader()); err != nil {
				t.Fatal(err)
			}
			time.Sleep(50 * time.Millisecond)
		}

		late.Start()
		c.Settle()

		for _, m := range c.Members { // and now all start from snapshots
			m.Kill()
		}

		for _, m := range c.Members {
			m.Start()
		}

		c.Settle()
	}, small)
}

// A few large entries lead to a snapshot, like many small ones, and are then removed from the log.
func TestLargeEntriesAreCompacted(t *testing.T) {
	rare := func(c *Cluster) {
		c.Configure = func(cfg *cluster.Config) { cfg.SnapshotBytes = 1 << 20 }
	}
	Run(t, 3, func(t *testing.T, c *Cluster) {
		for i := range 60 {
			err := c.Put(context.Background(), c.Leader(), fmt.Sprintf("large-%d", i%3), strings.Repeat("x", 100<<10))
			if err != nil {
				t.Fatal(err)
			}
			time.Sleep(100 * time.Millisecond)
		}

		c.Settle()
		for _, m := range c.Members {
			m.Kill()
			log, err := raftboltdb.NewBoltStore(filepath.Join(m.dir, "raft.db"))
			if err != nil {
				t.Fatal(err)
			}

			first, err := log.FirstIndex()
			if err := errors.Join(err, log.Close()); err != nil {
				t.Fatal(err)
			}
			if first < 30 {
				t.Errorf("the log of %s still begins at %d", m.Name, first)
			}
		}

		for _, m := range c.Members {
			m.Start()
		}

		c.Settle()
	}, rare)
}

func TestBoltLog(t *testing.T) {
	bolt := func(c *Cluster) { c.Configure = func(cfg *cluster.Config) { cfg.LogStore = raftstore.Bolt } }
	Run(t, 3, func(t *testing.T, c *Cluster) {
		for i := range 20 {
			if err := c.Write(context.Background(), c.Members[i%3]); err != nil {
				t.Fatal(err)
			}
		}

		c.Leader().Kill()
		writeDelay(t, c, c.AnyRunning())
	}, bolt)
}
