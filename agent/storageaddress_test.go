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
