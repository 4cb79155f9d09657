package plan_test

import (
	"fmt"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
)

// workWithFullCopy completes all jobs for some seconds, and returns their orders. Each copy keeps pruned blobs, and
// that of one volume has no room.
func (g *volumeGrid) workWithFullCopy(volume string) (orders []fsm.Order) {
	for range 10 {
		g.runPlans()
		for _, j := range g.view().Jobs.Walk("active", false, nil) {
			out := copySucceeded(fsm.CopyReport{Comparison: fsm.Comparison{Pruned: 7}})
			if j.Kind == fsm.CopyJob && j.Repository == volume {
				out.Status, out.Copy.Full = fsm.Failed, true
			}

			orders = append(orders, dispatch.JobOrder(g.view(), j))
			g.now = g.now.Add(time.Second)
			g.do("node:"+j.Node, &command.FinishJob{ID: j.ID, Attempt: j.Attempt, Outcome: out})
		}
	}

	return orders
}

func TestFullCopyOfAnyVolumeGetsItsPrunes(t *testing.T) {
	for name, layout := range map[string][]string{"c1": {"s2", "s3"}, "c1.vol2": {"s3", "s2"}} {
		g := newVolumeGrid(t)
		g.copyToS2()
		second, full := g.extend(layout...).ID, g.repository(name).ID
		g.settle()

		for i := range 2 {
			id, verified := fmt.Sprint("prune", i), map[string]int{}
			g.do("user:admin", &command.CreateJob{ID: id, Kind: fsm.PruneJob, Repository: "c1"})
			orders := g.workWithFullCopy(full)
			isOutdated := i == 1 && layout[0] == "s2"
			if len(orders) == 0 || orders[0].ID != id || orders[0].KeepMoved != isOutdated {
				t.Fatalf("%s: got %+v, want %s with KeepMoved %v", name, orders, id, isOutdated)
			}

			for _, o := range orders {
				if o.Verified != 0 {
					verified[o.Repository.Namespace]++
				}
				if o.Confirmed != 0 && o.Repository.Namespace == second {
					t.Errorf("%s: the second volume is trimmed before the first is copied", name)
				}
			}

			if verified[full] != 1 || verified[second] != 1 {
				t.Errorf("%s, %s: got %v verified updates, want one of each volume that can", name, id, verified)
			}
		}
	}
}

func TestPruneOfStripesLeavesRoomForTheirCopies(t *testing.T) {
	g := newVolumeGrid(t)
	g.stripe(2)
	maxMoved := func() int64 {
		prune := &fsm.Job{Run: fsm.Run{Node: "b1"}, Kind: fsm.PruneJob, Repository: g.repository("c1").ID}
		return dispatch.JobOrder(g.view(), prune).MaxMoved
	}
	if got := maxMoved(); got != 0 {
		t.Errorf("without copies, the limit is %d, want none", got)
	}

	g.constrain(2, fsm.PlacementChange{})
	g.rest()
	g.fill(100, g.repository("c1").Storages[1])
	if got := maxMoved(); got != 1 {
		t.Errorf("with a full copy, the limit is %d, want 1", got)
	}
}
