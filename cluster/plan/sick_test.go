package plan_test

import (
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

const readOnly = "the disk of /srv/bcm is read-only"

func (g *testGrid) markSick(id string) {
	g.t.Helper()
	g.do("plan:members", &command.MarkNode{
		ID:     id,
		From:   fsm.Online,
		To:     fsm.Degraded,
		Reason: readOnly,
		Sick:   true,
	})
}

func TestCopyTakesOverFromASickStorage(t *testing.T) {
	g := newGridWithCopyOn(t, nil)
	g.markSick("s1")
	g.wait(time.Minute)
	g.wantStorages("s1", "far") // it may recover before the next backup

	g.backUp()
	g.wantStorages("far", "s1")

	g.mark("s1", fsm.Online)
	g.settle()
	g.wantIntact("s1", "far")
}

// After a weekend without power, a storage starts a little later than the managers.
func TestDowntimeOfTheManagersMovesNoData(t *testing.T) {
	g := newGridWithCopyOn(t, nil)
	g.addAt("spare", "here", nil)

	lastSeen := table.At(g.now)
	g.now = g.now.Add(60 * time.Hour)
	g.do("plan:members", &command.MarkNode{
		ID:       "s1",
		From:     fsm.Online,
		To:       fsm.Offline,
		LastSeen: lastSeen,
	})

	g.wait(10 * time.Minute)
	g.wantStorages("s1", "far")

	g.wait(time.Hour)
	g.wantStorages("spare", "far")
}

func TestBackupWaitsForItsOnlyStorage(t *testing.T) {
	g := newBucketGrid(t, 1)
	g.addAt("s1", "here", nil)
	g.backUp()

	g.markSick("s1")
	g.wantWaiting(g.backUp(), "s1 can't work: "+readOnly)

	g.mark("s1", fsm.Online)
	g.settle()
	g.wantIntact("s1")
}

func TestBackupLeavesANodeThatCannotGoOn(t *testing.T) {
	for name, fault := range map[string]func(dividedGrid){
		"its disk is sick": func(g dividedGrid) { g.markSick("b1") },
		"its reader hangs": func(g dividedGrid) {
			g.add(6, "")
			g.stall("no answer", "b1")
			g.wait(10 * time.Second)
		},
		"its mount hangs": func(g dividedGrid) {
			g.do("node:b1", &command.InterruptBackup{ID: "big", Attempt: 1, Reason: fsm.StalledReason + ": /srv"})
		},
	} {
		g := newDividedGrid(t)
		a, _ := g.view().Assignments.Get("c1")
		g.do("plan:assign", &command.PutAssignment{
			Client:   "c1",
			From:     a.Index,
			Managers: []string{"b1"},
			Storages: a.Storages,
		})

		fault(g)
		g.apply(plan.Fail)
		g.now = g.now.Add(time.Minute)
		g.apply(plan.Place)

		b, _ := g.view().Backups.Get("big")
		if b.Status != fsm.Assigned || b.Node == "b1" {
			t.Errorf("%s: the backup is %s on %s, want it assigned to another node", name, b.Status, b.Node)
		}
	}
}
