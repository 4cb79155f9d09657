package plan_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
)

// dividedGrid has the backup managers b1 to b4. On b1 runs the backup "big", with three readers.
type dividedGrid struct{ *testGrid }

func newDividedGrid(t *testing.T) dividedGrid {
	g := dividedGrid{newGrid(t)}
	g.node("b3", fsm.RoleBackupManager)
	g.node("b4", fsm.RoleBackupManager)

	g.task("nas", "c1", func(c *command.CreateTask) { c.Readers = 3 })
	g.apply(plan.Assign)
	g.queue("big", "nas")
	g.assign("big", "b1")

	return g
}

func (g dividedGrid) division() *fsm.Division {
	d, _ := g.view().Divisions.Get("big")
	return d
}

// add adds parts that one node must not get, and lets the plan act.
func (g dividedGrid) add(count int, notOn string) {
	g.t.Helper()
	cmd := &command.AddParts{Coordinator: g.coordinator(), Storage: "s1"}
	for i := range count {
		cmd.Parts = append(cmd.Parts, fsm.PartWork{Number: g.division().Parts + i + 1, NotOn: notOn})
	}

	g.do("node:b1", cmd)
	g.settle()
}

func (g dividedGrid) coordinator() command.Coordinator {
	return command.Coordinator{Run: "big", Attempt: 1, Session: "s"}
}

func (g dividedGrid) settle() {
	g.t.Helper()
	runPlans(g.testGrid, map[string]plan.Func{"divide": plan.Divide})
}

// wait lets all readers confirm their orders, and time pass.
func (g dividedGrid) wait(d time.Duration) {
	g.t.Helper()
	for _, r := range g.division().ActiveReaders() {
		g.do("node:"+r.Node, &command.StartReader{ReaderOrder: g.orderOf(r.Node)})
	}

	g.now = g.now.Add(d)
	g.settle()
}

func (g dividedGrid) orderOf(node string) command.ReaderOrder {
	return command.ReaderOrder{ID: g.division().ReaderID(node), Attempt: g.division().Reader(node).Attempt}
}

// end lets the readers of parts report their end, and the plan act after each.
func (g dividedGrid) end(end fsm.PartEnd, numbers ...int) {
	g.t.Helper()
	for _, number := range numbers {
		p, _ := g.view().Parts.Get(fsm.PartID("big", number))
		g.do("node:"+p.Node, &command.FinishPart{
			ReaderOrder: g.orderOf(p.Node),
			Number:      number,
			Try:         p.Try,
			Result:      fsm.PartResult{End: end},
		})

		g.settle()
	}
}

// stall lets readers report why they make no progress, or with "" that they do.
func (g dividedGrid) stall(cause string, nodes ...string) {
	for _, node := range nodes {
		g.do("node:"+node, &command.StallReader{ReaderOrder: g.orderOf(node), Cause: cause})
	}
}

// fill occupies all slots of nodes with backups of another source.
func (g dividedGrid) fill(nodes ...string) {
	for _, node := range nodes {
		for _, id := range []string{node + "-a", node + "-b"} {
			g.queueOf(id, "c1")
			g.assign(id, node)
		}
	}
}

// describe lists the parts of each reader, with a ! after recalled ones, and the failed parts.
func (g dividedGrid) describe() string {
	var words []string
	for _, r := range g.division().ActiveReaders() {
		var held []string
		for _, number := range r.Held {
			held = append(held, fmt.Sprint(number))
			if p, _ := g.view().Parts.Get(fsm.PartID("big", number)); p.Recalled {
				held[len(held)-1] += "!"
			}
		}

		words = append(words, r.Node+":"+strings.Join(held, ","))
	}

	if failed := g.division().Failed; failed > 0 {
		words = append(words, fmt.Sprint("failed:", failed))
	}

	return strings.Join(words, " ")
}

func TestDivideAtTheStart(t *testing.T) {
	overlapping := func(g dividedGrid) {
		g.task("part", "c1", func(c *command.CreateTask) { c.Source.Paths = []string{"/srv/www"} })
		g.queue("other", "part")
		g.assign("other", "b4")
	}

	for name, c := range map[string]struct {
		before func(dividedGrid)
		want   string
	}{
		"free nodes":   {func(dividedGrid) {}, "b1:1,6 b2:2,5 b3:3,4"},
		"offline":      {func(g dividedGrid) { g.mark("b2", fsm.Offline) }, "b1:1,6 b3:2,5 b4:3,4"},
		"draining":     {func(g dividedGrid) { g.mode("b2", fsm.Draining) }, "b1:1,6 b3:2,5 b4:3,4"},
		"all are full": {func(g dividedGrid) { g.fill("b1", "b2", "b3", "b4") }, "b1:1,2"},
		"same source":  {overlapping, "b1:1,4 b2:2,3"},
		"nodes of the task": {
			func(g dividedGrid) {
				g.do("user:admin", &command.UpdateTask{ID: "nas", Nodes: &[]string{"b1", "b4"}})
			},
			"b1:1,4 b4:2,3",
		},
		"cancelled": {func(g dividedGrid) { g.do("user:admin", &command.CancelBackup{ID: "big"}) }, ""},
	} {
		g := newDividedGrid(t)
		c.before(g)
		g.add(8, "")

		if got := g.describe(); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// Each case begins with "b1:1,6 b2:2,5 b3:3,4", and further parts in the queue.
func TestDivideWhileReading(t *testing.T) {
	for name, c := range map[string]struct {
		parts int
		then  func(dividedGrid)
		want  string
	}{
		"a fast node takes more": {9, func(g dividedGrid) { g.end(fsm.EndComplete, 3, 4) }, "b1:1,6 b2:2,5 b3:7,8"},
		"an idle node":           {6, func(g dividedGrid) { g.end(fsm.EndComplete, 3, 4) }, "b1:1,6 b2:2,5! b3:"},
		"a returned part": {6, func(g dividedGrid) {
			g.end(fsm.EndComplete, 3, 4)
			g.end(fsm.EndReturned, 5)
		}, "b1:1,6 b2:2 b3:5"},
		"overtaken parts": {20, func(g dividedGrid) {
			g.end(fsm.EndComplete, 3, 4, 7, 8, 9, 10, 11)
			g.end(fsm.EndReturned, 5)
		}, "b1:1,6! b2:2 b3:12,13"},
		"offline":     {6, func(g dividedGrid) { g.mark("b2", fsm.Offline) }, "b1:1,6 b3:3,4 b4:2,5"},
		"maintenance": {6, func(g dividedGrid) { g.mode("b2", fsm.Maintenance) }, "b1:1,6 b3:3,4 b4:2,5"},
		"removed": {6, func(g dividedGrid) {
			g.do("user:admin", &command.RemoveNode{ID: "b2", Force: true})
		}, "b1:1,6 b3:3,4 b4:2,5"},
		"draining": {6, func(g dividedGrid) { g.mode("b2", fsm.Draining) }, "b1:1,6 b2:2,5! b3:3,4"},
		"drained": {6, func(g dividedGrid) {
			g.mode("b2", fsm.Draining)
			g.end(fsm.EndReturned, 5)
			g.end(fsm.EndComplete, 2)
		}, "b1:1,6 b3:3,4 b4:5"},
		"its slot is needed": {6, func(g dividedGrid) { g.fill("b2") }, "b1:1,6 b2:2,5! b3:3,4"},
		"other files":        {6, func(g dividedGrid) { g.end(fsm.EndSourceMismatch, 2) }, "b1:1,6 b3:3,4 b4:2,5"},
		"a failed part goes elsewhere": {6, func(g dividedGrid) {
			g.end(fsm.EndFailed, 2)
			g.end(fsm.EndComplete, 3)
		}, "b1:1,6 b2:5 b3:4,2"},
		"never started": {6, func(g dividedGrid) { g.now = g.now.Add(30 * time.Second) }, "b4:1,2"},
		"never stopped": {6, func(g dividedGrid) {
			g.do("node:b1", &command.StopParts{Coordinator: g.coordinator(), Numbers: []int{2}})
			g.wait(5 * time.Minute)
		}, "b1:1,6 b3:3,4 b4:5 failed:1"},
		"sick": {6, func(g dividedGrid) { g.markSick("b2") }, "b1:1,6 b3:3,4 b4:2,5"},
		"a mount hangs": {6, func(g dividedGrid) {
			g.stall("no answer", "b2")
			g.wait(10 * time.Second)
			g.end(fsm.EndComplete, 2, 5)
			g.wait(time.Hour)
			g.add(1, "b4") // b2 would be free
		}, "b1:1,6 b3:3,4!"},
		"a mount hangs for a moment": {6, func(g dividedGrid) {
			g.stall("no answer", "b2")
			g.wait(9 * time.Second)
			g.stall("", "b2")
			g.wait(time.Hour)
		}, "b1:1,6 b2:2,5 b3:3,4"},
		"the server hangs": {6, func(g dividedGrid) {
			g.mark("b4", fsm.Offline)
			g.stall("no answer", "b1", "b2", "b3")
			g.wait(time.Hour)
		}, "b1:1,6 b2:2,5 b3:3,4"},
		"restored state": {8, func(g dividedGrid) {
			g.do("user:admin", &command.PutSetting{Name: fsm.RecoveryEpoch, Value: []byte("1")})
		}, "failed:8"},
		"all are done": {6, func(g dividedGrid) {
			g.end(fsm.EndComplete, 1, 2, 3, 4, 5, 6)
			g.wait(10 * time.Second)
		}, ""},
	} {
		g := newDividedGrid(t)
		g.add(c.parts, "")
		c.then(g)
		g.settle()

		if got := g.describe(); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestPartForAnotherNode(t *testing.T) {
	for name, c := range map[string]struct {
		before func(dividedGrid)
		wait   time.Duration
		want   string
	}{
		"free":          {func(dividedGrid) {}, 0, "b2:1"},
		"busy":          {func(g dividedGrid) { g.fill("b2", "b3", "b4") }, 59 * time.Second, ""},
		"busy for long": {func(g dividedGrid) { g.fill("b2", "b3", "b4") }, time.Minute, "failed:1"},
		"none is left": {func(g dividedGrid) {
			for _, node := range []string{"b2", "b3", "b4"} {
				g.mark(node, fsm.Offline)
			}
		}, 0, "failed:1"},
	} {
		g := newDividedGrid(t)
		c.before(g)
		g.add(1, "b1")
		g.wait(c.wait)

		if got := g.describe(); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestMaintainCompactsDailyAfterDividedBackups(t *testing.T) {
	g := newDividedGrid(t)
	day := 24 * time.Hour
	upkeep(g.testGrid, fsm.MaintenanceChange{PruneEvery: &day})
	g.add(6, "")

	for i, storesPart := range []bool{true, true, false, true} {
		g.now = g.now.Add(time.Second)
		want := 0
		if storesPart {
			g.wait(0)
			g.end(fsm.EndComplete, i+1)
			want = 1
		}

		ids, _ := runFor(g.testGrid, day, plan.Maintain)
		if len(ids) != want {
			t.Errorf("day %d: got %d prunes, want %d", i, len(ids), want)
		}

		for _, id := range ids {
			finish(g.testGrid, id, fsm.Succeeded)
		}
	}
}
