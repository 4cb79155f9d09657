package plan_test

import (
	"fmt"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
)

const repo = "repo-c1"

// newGridWithBackup creates a grid in which t1 has a backup.
func newGridWithBackup(t *testing.T) *testGrid {
	g := newGrid(t)
	g.apply(plan.Assign)
	g.queue("done", "t1")
	g.run("done", fsm.Succeeded)
	return g
}

// upkeep turns off all maintenance except for that in change.
func upkeep(g *testGrid, change fsm.MaintenanceChange) {
	never := time.Duration(0)
	g.do("user:admin", &command.ChangeSettings{Maintenance: fsm.MaintenanceChange{
		PruneEvery:  &never,
		VerifyEvery: &never,
		DrillEvery:  &never,
		ScrubEvery:  &never,
	}})

	g.do("user:admin", &command.ChangeSettings{Maintenance: change})
}

// runFor runs a plan for a time whenever it is due. It returns the ids of the created jobs, and
// when each was created.
func runFor(g *testGrid, span time.Duration, p plan.Func) (ids []string, after []time.Duration) {
	g.t.Helper()
	begin := g.now
	for {
		do, next := g.plan(p)
		for _, cmd := range do {
			g.do("plan:maintain", cmd)
			ids = append(ids, cmd.(*command.CreateJob).ID)
			after = append(after, g.now.Sub(begin))
		}

		if next.IsZero() || next.After(begin.Add(span)) {
			g.now = begin.Add(span)
			return ids, after
		}

		g.now = next
	}
}

// finish lets b1 complete a job.
func finish(g *testGrid, id string, status fsm.Status) {
	g.t.Helper()
	j, _ := g.view().Jobs.Get(id)
	g.do("plan:place", &command.AssignJob{
		ID:      id,
		From:    j.Status,
		Attempt: j.Attempt,
		Node:    "b1",
	})

	g.do("node:b1", &command.FinishJob{ID: id, Attempt: j.Attempt + 1, Outcome: fsm.Outcome{Status: status}})
}

func TestMaintainVerifies(t *testing.T) {
	g := newGridWithBackup(t)
	week, five := 7*24*time.Hour, 5
	upkeep(g, fsm.MaintenanceChange{VerifyEvery: &week, VerifyPercent: &five})
	ids, after := runFor(g, week, plan.Maintain)
	if len(ids) != 1 || after[0] == 0 {
		t.Fatalf("in the first week %v after %v", ids, after)
	}

	j, _ := g.view().Jobs.Get(ids[0])
	switch {
	case j.Kind != fsm.VerifyJob:
		t.Errorf("j.Kind = %q, want %q", j.Kind, fsm.VerifyJob)
	case j.Percent != 5:
		t.Errorf("j.Percent = %v, want 5", j.Percent)
	case j.Repository != repo:
		t.Errorf("j.Repository = %q, want %q", j.Repository, repo)
	case j.Backup != "":
		t.Errorf("j.Backup = %q, want none", j.Backup)
	}
	// While a job is unfinished, no further one is created.
	if more, _ := runFor(g, 3*week, plan.Maintain); len(more) != 0 {
		t.Errorf("while a job is waiting: got %v, want none", more)
	}

	finish(g, ids[0], fsm.Failed)
	if more, _ := runFor(g, 3*week, plan.Maintain); len(more) != 1 {
		t.Errorf("after a failed job: got %v, want 1 of them", more)
	}
}

// A repository without forgotten snapshots is pruned every week as long as it grows.
func TestMaintainCompacts(t *testing.T) {
	g := newGridWithBackup(t)
	day := 24 * time.Hour
	upkeep(g, fsm.MaintenanceChange{PruneEvery: &day})

	for week, c := range []struct{ backup, pruned bool }{
		{false, true}, {false, false}, {true, true}, {true, true}, {false, false},
	} {
		if c.backup {
			g.now = g.now.Add(time.Minute)
			id := fmt.Sprint("week", week)
			g.queue(id, "t1")
			g.run(id, fsm.Succeeded)
		}

		ids, _ := runFor(g, 7*day, plan.Maintain)
		if len(ids) > 1 || len(ids) == 1 != c.pruned {
			t.Errorf("week %d: %d prunes", week, len(ids))
		}

		for _, id := range ids {
			finish(g, id, fsm.Succeeded)
		}
	}

	never := time.Duration(0)
	upkeep(g, fsm.MaintenanceChange{PruneEvery: &never})
	g.queue("last", "t1")
	g.run("last", fsm.Succeeded)

	if ids, _ := runFor(g, 30*day, plan.Maintain); len(ids) != 0 {
		t.Errorf("%d prunes, although they are turned off", len(ids))
	}
}

// After a snapshot was forgotten, a repository is pruned several times, since the engine frees
// space late.
func TestMaintainPrunes(t *testing.T) {
	g := newGridWithBackup(t)
	day := 24 * time.Hour
	upkeep(g, fsm.MaintenanceChange{PruneEvery: &day})
	g.do("user:admin", noBin)
	g.do("user:admin", &command.DeleteBackup{ID: "done", Job: "forget"})
	finish(g, "forget", fsm.Succeeded)

	prunes := 0
	for range 30 {
		ids, _ := runFor(g, day, plan.Maintain)
		for _, id := range ids {
			finish(g, id, fsm.Succeeded)
		}

		if len(ids) > 1 {
			t.Errorf("%d prunes in a day", len(ids))
		}

		prunes += len(ids)
	}

	if prunes < 7 || prunes > 9 {
		t.Errorf("%d prunes in the month after a snapshot was forgotten", prunes)
	}
}

// The newest successful backup of each task is used for drills.
func TestMaintainDrills(t *testing.T) {
	g := newGridWithBackup(t)
	g.queue("newest", "t1")
	g.run("newest", fsm.Succeeded)
	g.queue("bad", "t1")
	g.run("bad", fsm.Failed)
	g.task("never", "c1") // has no backup
	week, three := 7*24*time.Hour, 3
	upkeep(g, fsm.MaintenanceChange{DrillEvery: &week, DrillFiles: &three})

	ids, _ := runFor(g, week, plan.Maintain)
	if len(ids) != 1 {
		t.Fatalf("in the first week %v", ids)
	}
	j, _ := g.view().Jobs.Get(ids[0])
	switch {
	case j.Kind != fsm.DrillJob:
		t.Errorf("j.Kind = %q, want %q", j.Kind, fsm.DrillJob)
	case j.Backup != "newest":
		t.Errorf("j.Backup = %q, want newest", j.Backup)
	case j.Files != 3:
		t.Errorf("j.Files = %v, want 3", j.Files)
	}
	if more, _ := runFor(g, 2*week, plan.Maintain); len(more) != 0 {
		t.Errorf("while a job is waiting: got %v, want none", more)
	}

	finish(g, ids[0], fsm.Succeeded)
	if more, _ := runFor(g, week, plan.Maintain); len(more) != 1 {
		t.Errorf("in the next week %v", more)
	}
}

// The jobs of many repositories are spread over the interval.
func TestMaintainSpreads(t *testing.T) {
	g := newGrid(t)
	for i := range 24 {
		id := string(rune('a' + i))
		g.client("x" + id)
		g.task("y"+id, "x"+id)
		g.queue("z"+id, "y"+id)
		g.run("z"+id, fsm.Succeeded)
	}

	day := 24 * time.Hour
	upkeep(g, fsm.MaintenanceChange{VerifyEvery: &day})
	ids, after := runFor(g, day, plan.Maintain)
	hours := make(map[int]bool)
	for _, d := range after {
		hours[int(d/(4*time.Hour))] = true
	}

	if len(ids) != 24 || len(hours) < 5 {
		t.Errorf("%d verifications in %d of 6 parts of the day", len(ids), len(hours))
	}
}

// When the node with the lease of a repository fails, another node gets it. There is never a second
// lease.
func TestLeaseMovesToAnotherNode(t *testing.T) {
	g := newGridWithBackup(t)
	g.do("user:admin", &command.CreateJob{ID: "prune", Kind: fsm.PruneJob, Repository: repo})
	g.do("user:admin", &command.CreateJob{ID: "verify", Kind: fsm.VerifyJob, Repository: repo})
	g.expect(plan.Place, "job.assign prune queued/0 b1")

	holder := func() (node string, fence fsm.Fence) {
		for j := range g.view().Jobs.By("lease", repo) {
			if node != "" {
				t.Fatal("two nodes have the lease")
			}
			node, fence = j.Node, j.Fence
		}

		return node, fence
	}

	deleters := func() (peers []string) {
		for _, o := range dispatch.Orders(g.view(), "s1").Items {
			for _, grant := range o.Grants {
				for _, may := range grant.May {
					if may == fsm.MayDelete {
						peers = append(peers, grant.Peer)
					}
				}
			}
		}

		return peers
	}

	first, old := holder()
	peers := deleters()
	if len(peers) != 1 || peers[0] != first {
		t.Errorf("%s has the lease, but %v may delete", first, peers)
	}

	g.mark("b1", fsm.Offline)
	g.expect(plan.Fail, "job.interrupt prune/1 node b1 is offline")
	if peers := deleters(); len(peers) != 0 {
		t.Errorf("no node has the lease, but %v may delete", peers)
	}

	g.expect(plan.Place, "job.assign verify queued/0 b2")
	g.do("node:b2", &command.FinishJob{ID: "verify", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
	g.now = g.now.Add(time.Minute)
	g.expect(plan.Place, "job.assign prune interrupted/1 b2")
	second, fence := holder()

	peers = deleters()
	switch {
	case second != "b2":
		t.Errorf("second = %q, want b2", second)
	case !old.Less(fence):
		t.Error("old.Less(fence) = false, want true")
	case len(peers) != 1:
		t.Errorf("peers = %q, want a length of 1", peers)
	case peers[0] != "b2":
		t.Errorf("peers[0] = %q, want b2", peers[0])
	}
	// Reports of the first node are refused when it returns.
	err := g.try("node:b1", &command.FinishJob{ID: "prune", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a pruner without its lease: got %v, want the code %q", err, fsm.Conflict)
	}
}
