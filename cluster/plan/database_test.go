package plan_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/table"
)

// databaseGrid has the task db, which runs each minute and has one backup.
type databaseGrid struct{ *testGrid }

func newDatabaseGrid(t *testing.T, connection string) databaseGrid {
	g := databaseGrid{newGrid(t)}
	g.runsOn("b1", machineOf("one"))
	g.runsOn("b2", machineOf("two"))
	g.do("user:admin", &command.CreateSchedule{ID: "often", Name: "often", Cron: "* * * * *"})
	g.task("db", "c1", func(c *command.CreateTask) { c.Source, c.Schedule = fsm.Source{Postgres: connection}, "often" })
	g.apply(plan.Assign)

	g.queue("first", "db")
	g.assign("first", "b1")
	g.finish("first", fsm.Cursor{})

	return g
}

func (g databaseGrid) backup(id string) *fsm.Backup {
	b, _ := g.view().Backups.Get(id)
	return b
}

func (g databaseGrid) finish(id string, c fsm.Cursor) {
	b := g.backup(id)
	c.Kind, c.Covers = fsm.PostgresSource, fsm.Span{From: table.At(noon), To: table.At(g.now)}
	c.Sizes = []fsm.PathSize{{Path: "the server", Bytes: 1 << 20}}

	out := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "of-" + id, Cursor: &c}
	out.Machine = machineOf("one")
	g.do("node:"+b.Node, &command.StartBackup{ID: id, Attempt: b.Attempt})
	g.do("node:"+b.Node, &command.FinishBackup{ID: id, Attempt: b.Attempt, Outcome: out})
}

// nextSlot returns the backup that has started a minute later, or "".
func (g databaseGrid) nextSlot() string {
	g.now = g.now.Add(time.Minute)
	g.apply(plan.Schedule)
	g.apply(plan.Place)

	for b := range g.view().Backups.By("open", "db") {
		if b.Slot == table.At(g.now) && b.Status.Live() {
			return b.ID
		}
	}

	return ""
}

func (g databaseGrid) storeLog(c fsm.Cursor) (id string) {
	g.t.Helper()
	if id = g.nextSlot(); id == "" {
		g.t.Fatalf("at %v, the log waits", g.now)
	}

	g.finish(id, c)
	return id
}

func (g databaseGrid) fillSlots() {
	for i, node := range []string{"b1", "b1", "b2", "b2"} {
		g.queueOf(fmt.Sprint("night", i), "c1")
		g.assign(fmt.Sprint("night", i), node)
	}
}

func TestLogWaitsForNothing(t *testing.T) {
	g := newDatabaseGrid(t, "host=db-1,db-2")
	g.do("user:admin", &command.UpdateClient{ID: "c1", Parallel: new(1)})
	g.fillSlots()
	g.storeLog(fsm.Cursor{})

	g.mark("b1", fsm.Offline)
	b := g.backup(g.nextSlot())
	if b == nil || b.Node != "b2" {
		t.Errorf("got %+v, want the log on b2", b)
	}
}

func TestLocalDatabaseStaysWithItsMachine(t *testing.T) {
	g := newDatabaseGrid(t, "host=localhost")
	g.mark("b1", fsm.Offline)
	if id := g.nextSlot(); id != "" {
		t.Errorf("%s reads its own localhost", g.backup(id).Node)
	}
}

func TestLogGoesOnBesideACopy(t *testing.T) {
	g := newDatabaseGrid(t, "host=db-1")
	g.storeLog(fsm.Cursor{NeedsCopy: true})
	copied := g.view().OpenCopy("db").ID
	g.apply(plan.Place)
	g.do("node:"+g.backup(copied).Node, &command.StartBackup{ID: copied, Attempt: 1})

	for range 9 {
		g.storeLog(fsm.Cursor{NeedsCopy: true})
	}

	beside := g.nextSlot()
	g.finish(copied, fsm.Cursor{})
	g.finish(beside, fsm.Cursor{NeedsCopy: true})

	o := dispatch.BackupOrder(g.view(), g.backup(g.nextSlot()))
	again := g.view().OpenCopy("db")
	if again != nil || o.Parent != "of-"+copied || o.Ahead != "of-"+beside {
		t.Errorf("got the copy %v, the parent %s and %s ahead", again, o.Parent, o.Ahead)
	}
}

func TestCancelledCopyPauses(t *testing.T) {
	g := newDatabaseGrid(t, "host=db-1")
	g.storeLog(fsm.Cursor{NeedsCopy: true})
	g.do("user:admin", &command.CancelBackup{ID: g.view().OpenCopy("db").ID})

	for minute := 1; minute <= 60; minute++ {
		risk := g.backup(g.storeLog(fsm.Cursor{NeedsCopy: true})).Cursor.Risk
		isOver := minute == 60
		if (g.view().OpenCopy("db") != nil) != isOver || (risk == "") != isOver {
			t.Fatalf("after %d minutes: got the copy %v and the risk %q", minute, g.view().OpenCopy("db"), risk)
		}
	}
}

func TestCopyAfterABreak(t *testing.T) {
	g := newDatabaseGrid(t, "host=db-1")
	g.fillSlots()
	id := g.nextSlot()
	g.do("node:b1", &command.BeginCopy{ID: id, Attempt: 1})
	b := g.backup(id)
	if b.Status != fsm.Interrupted || g.nextSlot() != "" {
		t.Errorf("got %s, want a wait for a usual slot, and no log beside it", b.Status)
	}

	g.do("user:admin", &command.CancelBackup{ID: id})
	err := g.try("node:b1", &command.BeginCopy{ID: g.nextSlot(), Attempt: 1})
	if !strings.Contains(fmt.Sprint(err), "tried again after") {
		t.Errorf("got %v, want a pause", err)
	}
}
