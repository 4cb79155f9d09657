package clustertest

import (
	"errors"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"bcm/cluster"
	"bcm/cluster/raftstore"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
)

// The next version becomes active when the last manager supports it. From then on, each data
// directory has the new format.
func TestVersionIsRaised(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		for i, m := range c.Members {
			time.Sleep(time.Minute)
			if active := c.AnyRunning().State.Now().Version(); active != fsm.Previous {
				t.Fatalf("version %d is active, although only %d of 3 managers support the next one", active, i)
			}

			reportProgram(t, m, m.ID, fsm.Version)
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
	}, func(c *Cluster) { c.FormatVersion = fsm.Previous })
}

// A manager that is stopped may be about to go back to the previous release.
func TestVersionWaitsForAStoppedManager(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		stopped := c.Follower()
		reportProgram(t, stopped, stopped.ID, fsm.Version)
		stopped.Kill()
		time.Sleep(time.Minute)

		for _, m := range c.Running() {
			reportProgram(t, m, m.ID, fsm.Version)
		}
		time.Sleep(time.Minute)

		if active := c.Leader().State.Now().Version(); active != fsm.Previous {
			t.Errorf("format %d is active while a manager is stopped", active)
		}

		stopped.Start()
		c.Await("the newest version is active", func() bool { return stopped.State.Now().Version() == fsm.Version })
	}, func(c *Cluster) { c.FormatVersion = fsm.Previous })
}

func TestPlansNeverSeeAnOutdatedState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var runs atomic.Int64
		c := New(t, func(c *Cluster) {
			c.FormatVersion = fsm.Previous - 1
			c.Plans = map[string]cluster.Plan{"watch": func(v *fsm.View, _ time.Time) ([]fsm.Command, time.Time) {
				runs.Add(1)
				if v.Version() != fsm.Version {
					t.Errorf("a plan ran in format %d", v.Version())
				}
				return nil, time.Time{}
			}}
		})

		c.Add()
		c.Await("the plan has run", func() bool { return runs.Load() > 0 })
	})
}

func TestOutdatedNodeReceivesNoWork(t *testing.T) {
	Run(t, 1, func(t *testing.T, c *Cluster) {
		m, id := c.Leader(), c.AddNode("storage-1", fsm.RoleStorage)
		callUntil := func(want fsm.NodeStatus) {
			t.Helper()
			c.Await("the node is "+string(want), func() bool {
				m.Seen(id)
				n, _ := m.State.Now().Nodes.Get(id)
				return n.Status == want
			})
		}

		callUntil(fsm.Online)
		reportProgram(t, m, id, fsm.Previous-1)
		callUntil(fsm.Offline)

		first, err := m.Orders(t.Context(), id, 0, time.Second)
		isIdle := reflect.DeepEqual(first.Items, []fsm.Order{dispatch.EmptyStoreOrder()})
		if err != nil || !isIdle || first.Formats != fsm.Version {
			t.Errorf("the first orders are %+v, %v; want the format and no work", first, err)
		}

		_, err = m.Orders(t.Context(), id, first.Version, time.Second)
		if fsm.CodeOf(err) != fsm.Unavailable || !strings.Contains(err.Error(), "until you upgrade it") {
			t.Errorf("the next call returned %v; want the reason", err)
		}

		reportProgram(t, m, id, fsm.Previous)
		callUntil(fsm.Online)

		next, err := m.Orders(t.Context(), id, first.Version, time.Second)
		if err != nil || len(next.Items) != 1 || len(next.Items[0].Grants) == 0 {
			t.Errorf("after the upgrade, the orders are %+v, %v; want the grants of a storage", next, err)
		}
	})
}

// Both snapshots spare a later release the replay of old entries.
func TestSnapshotAfterUpgradeAndAtStop(t *testing.T) {
	Run(t, 1, func(t *testing.T, c *Cluster) {
		m := c.Leader()
		reportProgram(t, m, m.ID, fsm.Version)
		time.Sleep(5 * time.Second)

		if saved := newestSnapshot(t, m); saved.Version() != fsm.Version {
			t.Errorf("after the upgrade, the snapshot has format %d", saved.Version())
		}

		if err := errors.Join(c.Write(t.Context(), m), m.Leave()); err != nil {
			t.Fatal(err)
		}
		if saved, last := newestSnapshot(t, m), m.State.Now(); saved.Digest() != last.Digest() {
			t.Errorf("after the stop, the snapshot ends at index %d, and the state at %d", saved.Index, last.Index)
		}

		m.Start()
	}, func(c *Cluster) { c.FormatVersion = fsm.Previous })
}

// reportProgram reports through a member that a node's program understands a format.
func reportProgram(t *testing.T, through *Member, node string, format int) {
	t.Helper()

	n, _ := through.State.Now().Nodes.Get(node)
	report := &command.ReportNode{
		ID:          node,
		Addresses:   n.Addresses,
		Version:     "test",
		Understands: format,
	}
	if err := through.Report(t.Context(), node, report); err != nil {
		t.Fatal(err)
	}
}

func newestSnapshot(t *testing.T, m *Member) *fsm.View {
	t.Helper()

	store, err := raft.NewFileSnapshotStoreWithLogger(m.dir, 1, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	newest, err := store.List()
	if err != nil || len(newest) == 0 {
		t.Fatalf("%s has no snapshot: %v", m.Name, err)
	}

	_, data, err := store.Open(newest[0].ID)
	if err != nil {
		t.Fatal(err)
	}
	defer data.Close()

	v, err := fsm.ReadSnapshot(data)
	if err != nil {
		t.Fatal(err)
	}

	return v
}
