package clustertest

import (
	"bytes"
	"context"
	"io"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"bcm/cluster"
	"bcm/fsm"
	"bcm/fsm/command"
)

// client creates a client of the backup system.
func client(t *testing.T, c *Cluster, name string) {
	t.Helper()
	_, err := c.AnyRunning().Apply(context.Background(), "user:admin", &command.CreateClient{
		ID:         "id-" + name,
		Name:       name,
		Repository: fsm.NewRepository{ID: "repo-" + name, Password: []byte("sealed")},
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestPlansRunInEveryTerm(t *testing.T) {
	var asked atomic.Int64
	mark := func(v *fsm.View, _ time.Time) ([]fsm.Command, time.Time) {
		asked.Add(1)
		var do []fsm.Command
		for n := range v.Nodes.By("status", string(fsm.Online)) {
			if n.Has(fsm.RoleStorage) {
				do = append(do, &command.MarkNode{
					ID:     n.ID,
					From:   fsm.Online,
					To:     fsm.Degraded,
					Reason: "by plan",
				})
			}
		}

		return do, time.Time{}
	}

	Run(t, 3, func(t *testing.T, c *Cluster) {
		for _, name := range []string{"first", "second"} {
			id := c.AddNode(name, fsm.RoleStorage)
			c.AnyRunning().Seen(id)
			c.Await("the plan has handled the node", func() bool { return status(c, id) == fsm.Degraded })
			old := c.Leader()
			old.Kill()
			writeDelay(t, c, c.AnyRunning())
			old.Start()
		}

		c.Settle()
		n := asked.Load()
		time.Sleep(5 * time.Second)

		if more := asked.Load() - n; more > 50 {
			t.Errorf("a plan without commands was called %d times in five seconds", more)
		}
	}, func(c *Cluster) { c.Plans = map[string]cluster.Plan{"mark": mark} })
}

// A plan whose command is refused is called less and less often, even if the state keeps changing.
func TestRefusedPlanBacksOff(t *testing.T) {
	var asked atomic.Int64
	stubborn := func(*fsm.View, time.Time) ([]fsm.Command, time.Time) {
		asked.Add(1)
		return []fsm.Command{&command.MarkNode{ID: "nobody", From: fsm.Online, To: fsm.Offline}}, time.Time{}
	}

	Run(t, 1, func(t *testing.T, c *Cluster) {
		n := asked.Load()
		for range 600 {
			if err := c.Write(context.Background(), c.AnyRunning()); err != nil {
				t.Fatal(err)
			}
			time.Sleep(100 * time.Millisecond)
		}

		if more := asked.Load() - n; more > 7 {
			t.Errorf("called %d times within a minute", more)
		}
	}, func(c *Cluster) { c.Plans = map[string]cluster.Plan{"stubborn": stubborn} })
}

func TestPlanRunsAtRequestedTime(t *testing.T) {
	var asked atomic.Int64
	hourly := func(_ *fsm.View, now time.Time) ([]fsm.Command, time.Time) {
		asked.Add(1)
		return nil, now.Add(10 * time.Second)
	}

	Run(t, 1, func(t *testing.T, c *Cluster) {
		n := asked.Load()
		time.Sleep(time.Minute)
		more := asked.Load() - n
		if more < 5 || more > 10 {
			t.Errorf("called %d times in a minute", more)
		}
	}, func(c *Cluster) { c.Plans = map[string]cluster.Plan{"hourly": hourly} })
}

func TestSnapshotSaveAndRestore(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		ctx := context.Background()
		client(t, c, "kept")
		data := save(t, c)
		client(t, c, "undone")

		if err := c.Follower().RestoreSnapshot(ctx, bytes.NewReader(data)); err != nil {
			t.Fatalf("restore through a follower: %v", err)
		}

		client(t, c, "afterwards")
		c.Settle()

		for _, m := range c.Members {
			v := m.State.Now()
			for name, want := range map[string]bool{"kept": true, "undone": false, "afterwards": true} {
				if _, ok := v.Clients.Find(name); ok != want {
					t.Errorf("%s: client %q: %v", m.Name, name, ok)
				}
			}

			if epoch, _ := strconv.Atoi(string(v.Setting(fsm.RecoveryEpoch))); epoch != 1 {
				t.Errorf("%s: the recovery epoch is %d", m.Name, epoch)
			}
		}

		damaged := bytes.Clone(data)
		damaged[len(damaged)/2] ^= 1
		if err := c.AnyRunning().RestoreSnapshot(ctx, bytes.NewReader(damaged)); fsm.CodeOf(err) != fsm.Invalid {
			t.Errorf("a damaged snapshot: %v", err)
		}

		late := c.Add()
		if err := c.AnyRunning().RestoreSnapshot(ctx, bytes.NewReader(data)); err != nil {
			t.Errorf("a snapshot from before a manager joined: %v", err)
		}

		c.Settle()
		if _, ok := late.State.Now().Nodes.Get(late.ID); !ok {
			t.Error("the manager that joined later is no longer a member")
		}

		c.Leader().Kill()
	})
}

func save(t *testing.T, c *Cluster) []byte {
	t.Helper()
	r, err := c.Follower().SaveSnapshot(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()

	data, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}

	return data
}

func TestForeignSnapshotIsRefused(t *testing.T) {
	var foreign []byte
	Run(t, 1, func(t *testing.T, c *Cluster) {
		r, err := c.AnyRunning().SaveSnapshot(context.Background())
		if err != nil {
			t.Fatal(err)
		}
		if foreign, err = io.ReadAll(r); err != nil {
			t.Fatal(err)
		}
	})

	Run(t, 1, func(t *testing.T, c *Cluster) {
		err := c.AnyRunning().RestoreSnapshot(context.Background(), bytes.NewReader(foreign))
		if fsm.CodeOf(err) != fsm.Invalid {
			t.Errorf("a snapshot of another cluster: %v", err)
		}
	})
}
