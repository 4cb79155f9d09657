package agent

import (
	"testing"
	"testing/synctest"
	"time"

	"bcm/fsm"
)

func TestRunIsInterruptedWhenItsStorageGetsANewAddress(t *testing.T) {
	orderWith := func(used, other string) fsm.Order {
		o := backup("b1", 1)
		o.Repository = &fsm.RepositoryAccess{
			Storages: []fsm.Peer{{ID: "s1", Address: used}, {ID: "s2", Address: other}},
		}

		return o
	}

	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster()
		agent, stop := launch(t, dir, cluster, until(nil))
		defer stop()

		for _, step := range []struct {
			used, other string
			running     int
		}{
			{"old", "old", 1},
			{"old", "new", 1},
			{"new", "new", 0},
		} {
			cluster.order(orderWith(step.used, step.other))
			advance(5 * time.Second)

			if got := len(agent.runningJobs()); got != step.running {
				t.Fatalf("%d runs are running, want %+v", got, step)
			}
		}

		if ends := cluster.finishes("b1"); len(ends) > 0 {
			t.Errorf("the run ended with %+v, want an interruption", ends)
		}
	})
}

func TestVolumeMoved(t *testing.T) {
	orderWith := func(kind fsm.OrderKind, storages ...fsm.Peer) fsm.Order {
		access := &fsm.RepositoryAccess{}
		for _, s := range storages {
			access.Volumes = append(access.Volumes, fsm.VolumeAccess{Storage: s})
		}

		return fsm.Order{Kind: kind, Repository: access}
	}

	used := fsm.Peer{ID: "s1", Address: "a"}
	other := fsm.Peer{ID: "s2", Address: "b"}

	for name, c := range map[string]struct {
		newer fsm.Order
		want  bool
	}{
		"unchanged":                   {orderWith(fsm.BackupOrder, used), false},
		"a further volume":            {orderWith(fsm.BackupOrder, used, other), false},
		"a new address":               {orderWith(fsm.RestoreOrder, fsm.Peer{ID: "s1", Address: "c"}), true},
		"another copy for a restore":  {orderWith(fsm.RestoreOrder, other), false},
		"another storage for backups": {orderWith(fsm.BackupOrder, other), true},
	} {
		if got := volumeMoved(orderWith(c.newer.Kind, used), c.newer); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
