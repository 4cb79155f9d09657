package clustertest

import (
	"bytes"
	"context"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
	"bcm/testdata/released"
)

// The leader fails while it restores a snapshot. No manager keeps the old state.
func TestLeaderFailsDuringRestore(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		noise := make([]byte, 3*fsm.MaxPiece)
		rand.NewChaCha8([32]byte{}).Read(noise) // never fails
		_, err := c.AnyRunning().Apply(t.Context(), "system:test", &command.PutSetting{Name: "noise", Value: noise})
		if err != nil {
			t.Fatal(err)
		}

		client(t, c, "kept")
		data := save(t, c)
		client(t, c, "undone")
		leader := c.Leader()
		writes := 0

		leader.SetFault(func(op string) error {
			if op == "write log" {
				if writes++; writes == 2 { // there are several pieces
					c.Partition(leader)
				}
			}

			return nil
		})

		done := make(chan error, 1)
		go func() {
			ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
			defer cancel()
			done <- leader.RestoreSnapshot(ctx, bytes.NewReader(data))
		}()

		c.Await("another leads", func() bool {
			l := c.Leader()
			return l != nil && l != leader
		})

		c.Heal()
		if err := <-done; err != nil {
			t.Errorf("the new leader did not complete the restore: %v", err)
		}

		c.Settle()
		for _, m := range c.Members {
			if _, ok := m.State.Now().Clients.Find("undone"); ok {
				t.Errorf("%s still has the old state", m.Name)
			}
		}
	})
}

// Snapshots from released versions, saved with bcm operator snapshot save, can be restored.
func TestRestoreReleasedSnapshot(t *testing.T) {
	released.Each(t, testRestoreReleasedSnapshot)
}

func testRestoreReleasedSnapshot(t *testing.T, version released.Version) {
	data, err := os.ReadFile(filepath.Join(version.Unpack(t), "saved.snapshot"))
	if err != nil {
		t.Fatal(err)
	}
	old, err := fsm.ReadSnapshot(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}

	id := string(old.Setting(fsm.ClusterID))
	Run(t, 3, func(t *testing.T, c *Cluster) {
		if err := c.Follower().RestoreSnapshot(t.Context(), bytes.NewReader(data)); err != nil {
			t.Fatal(err)
		}

		c.Settle()
		v := c.AnyRunning().State.Now()
		if v.Backups.Len() != old.Backups.Len() ||
			v.Version() != fsm.Version ||
			v.Nodes.Count("role", fsm.RoleManager) != 3 {
			t.Errorf("%d backups of %d, version %d, %d managers",
				v.Backups.Len(), old.Backups.Len(), v.Version(), v.Nodes.Count("role", fsm.RoleManager))
		}
		if v.History.Len() == 0 { // the oldest formats have none, so a migration computes it
			t.Error("the history of the restored backups is empty")
		}
	}, func(c *Cluster) {
		if c.ca, err = pki.NewCA(id, time.Now()); err != nil {
			t.Fatal(err)
		}
		c.ID = id
	})
}
