package plan_test

import (
	"strings"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/placement"
	"bcm/fsm/table"
)

// A run that the plan can't place says why, and nothing once it can be placed.
func TestWaitingRunsSayWhy(t *testing.T) {
	for name, c := range map[string]struct {
		given func(g *testGrid)
		says  string
		mend  func(g *testGrid) // removes the reason
	}{
		"dead storage": {
			given: func(g *testGrid) { g.mark("s1", fsm.Offline) },
			says:  "s1, which has the data of c1, is offline",
			mend:  func(g *testGrid) { g.mark("s1", fsm.Online) },
		},
		"storage in maintenance": {
			given: func(g *testGrid) { g.mode("s1", fsm.Maintenance) },
			says:  "s1, which has the data of c1, is in maintenance",
			mend:  func(g *testGrid) { g.mode("s1", fsm.Active) },
		},
		"its task is running": {
			given: func(g *testGrid) {
				g.queue("r0", "t1")
				g.assign("r0", "b1")
				g.do("plan:schedule", &command.CreateBackup{
					ID:   "r",
					Task: "t1",
					Slot: table.At(g.now.Add(time.Minute)),
				})
			},
			says: "another backup of this task is running",
			mend: func(g *testGrid) {
				g.do("node:b1", &command.FinishBackup{ID: "r0", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Failed}})
			},
		},
		"limit of the storage": {
			given: func(g *testGrid) {
				g.do("user:admin", &command.UpdateNode{ID: "s1", Parallel: new(1)})
				g.queueOf("r0", "c1")
				g.assign("r0", "b1")
			},
			says: "s1 already receives a backup, which is its limit",
			mend: func(g *testGrid) { g.do("user:admin", &command.UpdateNode{ID: "s1", Parallel: new(0)}) },
		},
		"limit of the client": {
			given: func(g *testGrid) {
				g.do("user:admin", &command.UpdateClient{ID: "c1", Parallel: new(1)})
				g.queueOf("r0", "c1")
				g.assign("r0", "b1")
			},
			says: "c1 already has a backup running, which is its limit",
			mend: func(g *testGrid) { g.do("user:admin", &command.UpdateClient{ID: "c1", Parallel: new(0)}) },
		},
		"busy nodes": {
			given: func(g *testGrid) {
				for i, node := range []string{"b1", "b1", "b2", "b2"} {
					id := string(rune('a' + i))
					g.queueOf(id, "c1")
					g.assign(id, node)
				}
			},
			says: "all available backup managers are busy",
			mend: func(g *testGrid) {
				g.do("node:b1", &command.FinishBackup{ID: "a", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Failed}})
			},
		},
		"dead backup managers": {
			given: func(g *testGrid) {
				g.mark("b1", fsm.Offline)
				g.mark("b2", fsm.Offline)
			},
			says: "none of the 2 backup managers for this work is available",
			mend: func(g *testGrid) { g.mark("b2", fsm.Online) },
		},
		"the task's node is dead": {
			given: func(g *testGrid) {
				g.do("user:admin", &command.UpdateTask{ID: "t1", Nodes: &[]string{"b2"}})
				g.mark("b2", fsm.Offline)
			},
			says: "b2 is offline",
			mend: func(g *testGrid) { g.mark("b2", fsm.Online) },
		},
		"requirements": {
			given: func(g *testGrid) {
				g.do("user:admin", &command.UpdateClient{
					ID:        "c1",
					Placement: fsm.PlacementChange{Managers: fsm.ConstraintChange{Sites: &[]string{"fra"}}},
				})
			},
			says: "no backup manager meets the requirements",
			mend: func(g *testGrid) { g.do("user:admin", &command.UpdateNode{ID: "b1", Site: new("fra")}) },
		},
	} {
		t.Run(name, func(t *testing.T) {
			g := newGrid(t)
			prefer(g)
			c.given(g)
			if _, ok := g.view().Backups.Get("r"); !ok {
				g.queue("r", "t1")
			}

			checkRunWaits(t, g, c.says)

			c.mend(g)
			checkRunHasNoReason(t, g)
			checkRunIsPlaced(t, g)
		})
	}
}

func TestRunWaitsForAnAssignment(t *testing.T) {
	g := newGrid(t)
	g.queue("r", "t1")
	checkRunWaits(t, g, "no storage is available for the data of c1; bcm client explain c1")

	prefer(g)
	checkRunHasNoReason(t, g)
	checkRunIsPlaced(t, g)
}

// Time alone ends this wait. A view has no clock, so the reason stays until the run is placed.
func TestRunWaitsAfterAnInterruption(t *testing.T) {
	g := newGrid(t)
	prefer(g)
	g.queue("r", "t1")
	g.assign("r", "b1")
	interrupt(g, "r")
	checkRunWaits(t, g, "the last attempt was interrupted")

	g.now = g.now.Add(time.Minute)
	checkRunIsPlaced(t, g)
}

// reasonOfRun returns why the backup "r" waits.
func reasonOfRun(g *testGrid) string {
	b, _ := g.view().Backups.Get("r")
	return placement.BackupWait(g.view(), b).Text
}

func checkRunWaits(t *testing.T, g *testGrid, want string) {
	t.Helper()
	if do := g.apply(plan.Place); len(do) > 0 {
		t.Errorf("the plan does %q, want nothing", do)
	}
	if got := reasonOfRun(g); !strings.Contains(got, want) {
		t.Errorf("the run waits because %q, want %q", got, want)
	}
}

func checkRunHasNoReason(t *testing.T, g *testGrid) {
	t.Helper()
	if got := reasonOfRun(g); got != "" {
		t.Errorf("the run still waits because %q, want no reason", got)
	}
}

func checkRunIsPlaced(t *testing.T, g *testGrid) {
	t.Helper()
	do := g.apply(plan.Place)
	if len(do) != 1 || !strings.HasPrefix(do[0], "backup.assign r ") {
		t.Errorf("the plan does %q, want it to assign the run", do)
	}
}

func TestWaitingJobsSayWhy(t *testing.T) {
	g := newGrid(t)
	prefer(g)
	g.queue("done", "t1")
	g.run("done", fsm.Succeeded)
	job(g, "j", fsm.RestoreJob, "done", "b2")

	for _, c := range []struct {
		given func()
		says  string
		node  string
	}{
		{given: func() { g.mark("s1", fsm.Offline) }, says: "s1, which has the data of c1, is offline", node: "s1"},
		{
			given: func() {
				g.mark("s1", fsm.Online)
				g.mark("b2", fsm.Offline)
			},
			says: "b2 is offline",
			node: "b2",
		},
		{
			given: func() {
				g.mark("b2", fsm.Online)
				g.mode("b2", fsm.Draining)
			},
			says: "b2 is draining and gets no new work",
			node: "b2",
		},
		{given: func() { g.mode("b2", fsm.Active) }, says: "", node: ""},
	} {
		c.given()
		j, _ := g.view().Jobs.Get("j")
		wait := placement.JobWait(g.view(), j)
		if wait.Text != c.says || wait.Node != c.node {
			t.Errorf("the job waits for %q because %q, want %q and %q", wait.Node, wait.Text, c.node, c.says)
		}
		if got, want := wait.Since != 0, strings.Contains(c.says, "offline"); got != want {
			t.Errorf("%q: the wait has a beginning: %v, want %v", c.says, got, want)
		}
		if placed, want := len(g.apply(plan.Place)) > 0, c.says == ""; placed != want {
			t.Errorf("%q: the plan places the job: %v, want %v", c.says, placed, want)
		}
	}
}
