package plan_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/placement"
)

// work finishes all assigned and running work, except for the backups in hold.
func (g *testGrid) work(hold map[string]bool) {
	g.t.Helper()
	v := g.view()
	for _, status := range []fsm.Status{fsm.Assigned, fsm.Running} {
		for b := range v.Backups.By("status", string(status)) {
			if !hold[b.ID] {
				g.do("node:"+b.Node, &command.FinishBackup{
					ID:      b.ID,
					Attempt: b.Attempt,
					Outcome: goodOutcome("snap-" + b.ID),
				})
			}
		}

		for j := range v.Jobs.By("status", string(status)) {
			out := fsm.Outcome{Status: fsm.Succeeded, ReadBack: j.IsCheck, Coverage: fsmtest.CoverageOf(v, j)}
			if j.Kind == fsm.CopyJob || j.Kind == fsm.ScrubJob {
				out.Copy = &fsm.CopyReport{Blobs: 5, Bytes: 5}
			}
			g.do("node:"+j.Node, &command.FinishJob{ID: j.ID, Attempt: j.Attempt, Outcome: out})
		}
	}
}

// When a backup manager and a storage are draining, their clients and data move, their running
// work is completed, they get nothing new, and the draining ends. All plans are running.
func TestDrainingEnds(t *testing.T) {
	g := newGrid(t)
	plans := plan.All()

	for i := range 4 {
		name := fmt.Sprint("d", i)
		g.client(name)
		g.task("u"+name, name)
	}

	runPlans(g, plans)
	for i := range 4 {
		g.queue(fmt.Sprint("first", i), fmt.Sprint("ud", i))
	}

	for range 4 {
		runPlans(g, plans)
		g.work(nil)
		g.now = g.now.Add(time.Minute)
	}

	g.node("s2", fsm.RoleStorage)
	runPlans(g, plans)
	g.queue("held", "t1")
	g.queue("held2", "ud0")
	runPlans(g, plans)

	held, _ := g.view().Backups.Get("held")
	if !held.Status.Live() {
		t.Fatalf("%+v", held)
	}

	leaving := held.Node
	g.do("node:"+leaving, &command.StartBackup{ID: "held", Attempt: 1})
	g.mode(leaving, fsm.Draining)
	g.mode("s1", fsm.Draining)

	for i := range 3 { // d0 has a running backup
		g.do("user:admin", &command.UpdateTask{ID: fmt.Sprint("ud", i+1), Nodes: &[]string{"b1", "b2"}})
		g.queue(fmt.Sprint("second", i), fmt.Sprint("ud", i+1))
	}

	hold := map[string]bool{"held": true}
	drained := func(id string) bool {
		n, _ := g.view().Nodes.Get(id)
		return n.Drained
	}
	for round := range 40 {
		if round == 20 {
			if drained(leaving) {
				t.Error("it counts as drained, although a backup is running")
			}
			delete(hold, "held")
		}

		runPlans(g, plans)
		for b := range g.view().Backups.By("active", leaving) {
			if strings.HasPrefix(b.ID, "second") {
				t.Fatalf("%s was started on a draining node", b.ID)
			}
		}

		g.work(hold)
		g.now = g.now.Add(time.Minute)
	}

	runPlans(g, plans)
	if !drained(leaving) || !drained("s1") {
		t.Errorf("%s: %v, s1: %v", leaving, drained(leaving), drained("s1"))
	}

	v := g.view()
	for b := range v.Backups.All() {
		if b.Status != fsm.Succeeded || b.Attempt != 1 {
			t.Errorf("%s is %s in attempt %d", b.ID, b.Status, b.Attempt)
		}
	}

	if b, _ := v.Backups.Get("held"); b.Node != leaving {
		t.Errorf("its running backup was moved to %s", b.Node)
	}

	for a := range v.Assignments.All() {
		if slices.Contains(a.Managers, leaving) || !slices.Equal(a.Storages, []string{"s2"}) {
			t.Errorf("%s is still assigned to %v and %v", a.ID, a.Managers, a.Storages)
		}
	}

	g.removeDrained(leaving)
}

// removeDrained removes the drained nodes, which succeeds, and the storage with the last
// copies, which needs Force.
func (g *testGrid) removeDrained(manager string) {
	g.t.Helper()
	for _, id := range []string{manager, "s1"} {
		g.do("node:"+id, &command.LeaveNode{ID: id})
		g.do("user:admin", &command.RemoveNode{ID: id})
	}

	g.mark("s2", fsm.Offline)
	err := g.try("user:admin", &command.RemoveNode{ID: "s2"})
	switch {
	case fsm.CodeOf(err) != fsm.Conflict:
		g.t.Errorf("removing the last copies: got %v, want the code %q", err, fsm.Conflict)
	case !strings.Contains(err.Error(), "only complete copy"):
		g.t.Errorf("removing the last copies: err = %q, want it to contain %q", err.Error(), "only complete copy")
	case !strings.Contains(err.Error(), "d0"):
		g.t.Errorf("removing the last copies: err = %q, want it to contain d0", err.Error())
	}

	g.do("user:admin", &command.RemoveNode{ID: "s2", Force: true})
}

// A draining node whose data cannot be moved says so, until there is another storage.
func TestDrainingTheOnlyStorage(t *testing.T) {
	g := newGrid(t)
	g.queue("one", "t1")
	g.run("one", fsm.Succeeded)
	stuck := func() string {
		runPlans(g, plan.All())
		s1, _ := g.view().Nodes.Get("s1")
		return placement.WhyDrainStuck(g.view(), s1)
	}
	if why := stuck(); why != "" {
		t.Errorf("before draining: got %s, want none", why)
	}

	g.mode("s1", fsm.Draining)
	if why := stuck(); !strings.Contains(why, "no other storage will do") {
		t.Errorf("while the only storage is draining: got %q, want %q in it", why, "no other storage will do")
	}

	g.node("s2", fsm.RoleStorage)
	if why := stuck(); why != "" {
		t.Errorf("with another storage: got %s, want none", why)
	}
}
