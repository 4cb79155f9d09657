package plan_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
)

// newSiteGrid creates a grid with storages s1, s2, … at the given sites, a backup manager next to
// each, and a client.
func newSiteGrid(t *testing.T, sites ...string) *testGrid {
	t.Helper()
	g := newEmptyGrid(t)
	for i, site := range sites {
		for _, n := range []struct{ id, role string }{
			{fmt.Sprint("s", i+1), fsm.RoleStorage},
			{fmt.Sprint("b", i+1), fsm.RoleBackupManager},
		} {
			g.node(n.id, n.role)
			g.do("user:admin", &command.UpdateNode{
				ID:     n.id,
				Site:   &site,
				Labels: &map[string]string{"rack": fmt.Sprint(i / 2)},
			})
		}
	}

	g.client("c1")
	g.task("t1", "c1")
	return g
}

func (g *testGrid) constrain(copies int, p fsm.PlacementChange) {
	g.t.Helper()
	g.do("user:admin", &command.UpdateClient{ID: "c1", Copies: &copies, Placement: p})
}

func (g *testGrid) assigned() *fsm.Assignment {
	g.t.Helper()
	a, ok := g.view().Assignments.Get("c1")
	if !ok {
		g.t.Fatal("no assignment")
	}

	return a
}

// sites returns the sites of nodes, sorted.
func (g *testGrid) sites(ids []string) (sites []string) {
	for _, id := range ids {
		n, _ := g.view().Nodes.Get(id)
		sites = append(sites, n.Site)
	}

	slices.Sort(sites)
	return sites
}

// Copies are stored in different failure domains.
func TestChooseSpread(t *testing.T) {
	site, rack := fsm.SpreadSite, fsm.SpreadLabel+"rack"
	for _, c := range []struct {
		name   string
		copies int
		spread *string
		sites  []string
		want   int // storages
	}{
		{"at different sites if there are any", 2, nil, []string{"fra", "fra", "fra", "ber"}, 2},
		{"at the same site without another one", 2, nil, []string{"fra", "fra"}, 2},
		{"never at one site", 3, &site, []string{"fra", "fra", "fra", "ber"}, 2},
		{"never in one rack", 3, &rack, []string{"fra", "fra", "fra", "fra"}, 2},
		{"on different nodes", 8, nil, []string{"", "", ""}, 3},
	} {
		t.Run(c.name, func(t *testing.T) {
			g := newSiteGrid(t, c.sites...)
			g.constrain(c.copies, fsm.PlacementChange{Spread: c.spread})
			g.apply(plan.Assign)
			storages := g.assigned().Storages
			if len(storages) != c.want {
				t.Fatalf("on %v", storages)
			}

			sites := g.sites(storages)
			if slices.Contains(c.sites, "ber") && !slices.Contains(sites, "ber") {
				t.Errorf("at %v", sites)
			}
			if c.spread == &rack && (storages[0] < "s3") == (storages[1] < "s3") {
				t.Errorf("in one rack: %v", storages)
			}
		})
	}
}

// Nodes are chosen by the constraints of the client, and replaced when these change.
func TestChooseConstraints(t *testing.T) {
	g := newSiteGrid(t, "fra", "fra", "ber", "ber")
	g.constrain(2, fsm.PlacementChange{
		Managers: fsm.ConstraintChange{Sites: &[]string{"ber"}},
		Storages: fsm.ConstraintChange{Labels: &map[string]string{"rack": "0"}},
	})

	g.apply(plan.Assign)
	a := g.assigned()
	if sites := g.sites(a.Managers); !slices.Equal(sites, []string{"ber", "ber"}) {
		t.Errorf("managers at %v", sites)
	}
	if sites := g.sites(a.Storages); !slices.Equal(sites, []string{"fra", "fra"}) {
		t.Errorf("storages at %v", sites)
	}

	g.constrain(2, fsm.PlacementChange{Managers: fsm.ConstraintChange{Sites: &[]string{"nowhere"}}})
	g.apply(plan.Assign)
	if a := g.assigned(); len(a.Managers) != 0 {
		t.Errorf("managers %v, although none meets the constraint", a.Managers)
	}
}

// A larger storage gets more repositories, but not in proportion, since its connection is no faster. Backup managers
// get clients in proportion to their slots.
func TestChooseByWeight(t *testing.T) {
	g := newSiteGrid(t, "", "")
	free := func(id string, gib int64) {
		g.reportNode(command.ReportNode{ID: id, Capacity: fsm.Capacity{Total: 5 << 40, Free: gib << 30}})
	}
	free("s1", 1<<10)
	free("s2", 4<<10)
	g.reportNode(command.ReportNode{ID: "b2", Slots: 6})

	for i := range 400 {
		name := fmt.Sprint("d", i)
		g.client(name)
		g.task("t-"+name, name)
	}

	g.apply(plan.Assign)
	storages := make(map[string]int)
	managers := make(map[string]int)
	for a := range g.view().Assignments.All() {
		storages[a.Storages[0]]++
		managers[a.Managers[0]]++
	}

	t.Logf("free 1:4 gave %v, slots 2:6 gave %v", storages, managers)
	n := storages["s2"]
	if n < 260 || n > 310 {
		t.Errorf("%d of 401 repositories on the storage with 4/5 of the space", n)
	}

	n = managers["b2"]
	if n < 265 || n > 335 {
		t.Errorf("%d of 401 clients on the manager with 3/4 of the slots", n)
	}
}

// When a node joins, clients and data only move to that node. When a node leaves, only its own
// clients move.
func TestChooseMovesLittle(t *testing.T) {
	const clients, nodes = 200, 20
	g := newEmptyGrid(t)
	join := func(i int) {
		g.node(fmt.Sprintf("b%02d", i), fsm.RoleBackupManager)
		g.node(fmt.Sprintf("s%02d", i), fsm.RoleStorage)
	}
	for i := range nodes {
		join(i)
	}

	for i := range clients {
		name := fmt.Sprintf("c%03d", i)
		g.client(name)
		g.task("t-"+name, name)
	}

	places := func() (managers, storages map[string]string) {
		managers = make(map[string]string)
		storages = make(map[string]string)
		for a := range g.view().Assignments.All() {
			managers[a.ID] = a.Managers[0]
			storages[a.ID] = a.Storages[0]
		}

		return managers, storages
	}

	moved := func(was, is map[string]string, one string) (n, wrong int) {
		for c := range was {
			if was[c] != is[c] {
				n++
				if was[c] != one && is[c] != one {
					wrong++
				}
			}
		}

		return n, wrong
	}

	g.apply(plan.Assign)
	for c := range g.view().Clients.All() { // half of the repositories have data
		if c.ID < "c100" {
			g.queueOf("r-"+c.ID, c.ID)
			a, _ := g.view().Assignments.Get(c.ID)
			g.do("plan:place", &command.AssignBackup{
				ID:       "r-" + c.ID,
				From:     fsm.Queued,
				Node:     a.Managers[0],
				Storages: a.Storages[:1],
			})
		}
	}

	m0, s0 := places()
	join(nodes)
	g.apply(plan.Assign)
	m1, s1 := places()
	managers, wrong := moved(m0, m1, "b20")
	storages, wrongly := moved(s0, s1, "s20")
	t.Logf("a join as the 21st: %d of %d clients have another preferred manager, %d another storage (1/21 is %.1f)",
		managers, clients, storages, float64(clients)/(nodes+1))

	if wrong+wrongly > 0 {
		t.Errorf("%d clients moved to other managers and %d to other storages than the new one, want none",
			wrong, wrongly)
	}
	if managers == 0 || managers > 20 {
		t.Errorf("%d clients have another manager, want 1 to 20", managers)
	}
	if storages > 20 {
		t.Errorf("%d clients have another storage, want at most 20", storages)
	}

	for c := range s1 {
		if c < "c100" && s0[c] != s1[c] {
			t.Errorf("the data of %s moved from %s to %s", c, s0[c], s1[c])
		}
	}

	had := 0
	for _, m := range m1 {
		if m == "b03" {
			had++
		}
	}

	g.do("node:b03", &command.LeaveNode{ID: "b03"})
	g.apply(plan.Assign)
	m2, _ := places()
	managers, wrong = moved(m1, m2, "b03")
	t.Logf("a leave of one with %d clients: %d have another preferred manager", had, managers)

	if managers != had || wrong > 0 {
		t.Errorf("moved %d, %d of them from others", managers, wrong)
	}
}

// A draining manager loses its clients at once. When it has nothing left, it is drained, and the
// audit trail records that once.
func TestDrain(t *testing.T) {
	g := newGrid(t)
	g.apply(plan.Assign)
	g.queue("r", "t1")
	g.assign("r", "b2")
	g.mode("b2", fsm.Draining)
	g.expect(plan.Assign, "assignment.put c1 [b1] [s1]")
	g.expect(plan.Drain(nil)) // the run has not ended

	g.do("node:b2", &command.FinishBackup{
		ID:      "r",
		Attempt: 1,
		Outcome: goodOutcome("snap"),
	})

	g.expect(plan.Drain(nil), "node.drain b2")
	g.mode("b2", fsm.Active)
	if n, _ := g.view().Nodes.Get("b2"); n.Drained {
		t.Error("a node that is active again is drained")
	}
}

// A draining storage is joined by another one. Once that has a complete copy, it becomes the
// primary storage, and the draining one is dropped.
func TestDrainStorage(t *testing.T) {
	g := newGrid(t)
	g.apply(plan.Assign)
	g.queue("r", "t1")
	g.run("r", fsm.Succeeded)
	g.now = g.now.Add(time.Second)
	g.mode("s1", fsm.Draining)
	g.expect(plan.Assign) // there is no other storage
	g.node("s2", fsm.RoleStorage)
	g.expect(plan.Assign, "assignment.put c1 [b2 b1] [s1 s2]")
	g.expect(plan.Drain(nil))
	g.expect(plan.Copy, "job.create copy repo-c1 on s2 from s1")
	g.finishNext(fsm.CopyJob, copySucceeded(fsm.CopyReport{Blobs: 5}))
	g.queue("again", "t1")

	g.do("plan:place", &command.AssignBackup{
		ID:       "again",
		From:     fsm.Queued,
		Node:     "b1",
		Storages: []string{"s1"},
	})

	g.expect(plan.Assign) // a backup writes to s1
	g.do("node:b1", &command.FinishBackup{
		ID:      "again",
		Attempt: 1,
		Outcome: goodOutcome("snap"),
	})

	g.now = g.now.Add(time.Second)
	g.expect(plan.Assign) // s2 lacks the second backup
	g.apply(plan.Copy)
	g.finishNext(fsm.CopyJob, copySucceeded(fsm.CopyReport{Blobs: 6}))

	if n, _ := g.view().Nodes.Get("s1"); g.view().IsDrained(n, g.view().At) {
		t.Error("a storage that still has data counts as drained")
	}
	do, _ := g.plan(plan.Assign)
	if got := describe(do); !slices.Equal(got, []string{"repository.promote repo-c1 to s2"}) {
		t.Fatalf("decided %v", got)
	}

	g.do("plan:assign", do[0])
	g.expect(plan.Assign, "assignment.put c1 [b2 b1] [s2]")
	g.expect(plan.Drain(nil), "node.drain s1")

	if err := g.try("user:admin", &command.RemoveNode{ID: "s2"}); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("removed the storage with the only complete copy: got %v, want the code %q", err, fsm.Conflict)
	}

	g.do("node:s1", &command.LeaveNode{ID: "s1"})
	g.do("user:admin", &command.RemoveNode{ID: "s1"})
}

// Data moves in the same way when the constraints of a client change.
func TestChooseMovesData(t *testing.T) {
	g := newSiteGrid(t, "fra", "ber")
	g.constrain(1, fsm.PlacementChange{Storages: fsm.ConstraintChange{Sites: &[]string{"fra"}}})
	g.apply(plan.Assign)
	g.queue("r", "t1")
	g.run("r", fsm.Succeeded)
	g.now = g.now.Add(time.Second)
	g.constrain(1, fsm.PlacementChange{Storages: fsm.ConstraintChange{Sites: &[]string{"ber"}}})
	g.apply(plan.Assign)

	if got := g.assigned().Storages; !slices.Equal(got, []string{"s1", "s2"}) {
		t.Fatalf("on %v", got)
	}

	g.apply(plan.Copy)
	g.finishNext(fsm.CopyJob, copySucceeded(fsm.CopyReport{Blobs: 5}))
	do, _ := g.plan(plan.Assign)
	g.do("plan:assign", do[0])
	g.apply(plan.Assign)

	if got := g.assigned().Storages; !slices.Equal(got, []string{"s2"}) {
		t.Errorf("on %v", got)
	}
}

// BenchmarkAssign measures one run in a large grid: for all clients, after a change of one client,
// and after no change.
func BenchmarkAssign(b *testing.B) {
	const clients, nodes = 10_000, 1000
	g := newEmptyGrid(b)
	for i := range nodes {
		g.node(fmt.Sprintf("n%04d", i), fsm.RoleBackupManager, fsm.RoleStorage)
	}

	for i := range clients {
		name := fmt.Sprintf("c%05d", i)
		g.client(name)
		g.task("t-"+name, name)
	}

	all := plan.All()["assign"]
	do, _ := all(g.view(), g.now)
	for _, cmd := range do {
		g.do("plan:assign", cmd)
	}

	b.Run("all", func(b *testing.B) {
		for b.Loop() {
			if do, _ := plan.Assign(g.view(), g.now); len(do) != 0 {
				b.Fatal(len(do), " commands")
			}
		}
	})

	all(g.view(), g.now)
	b.Run("changed", func(b *testing.B) {
		for b.Loop() {
			b.StopTimer()
			g.do("user:admin", &command.UpdateClient{ID: "c00042", Address: new(string)})
			b.StartTimer()

			if do, _ := all(g.view(), g.now); len(do) != 0 {
				b.Fatal(len(do), " commands")
			}
		}
	})

	b.Run("nothing", func(b *testing.B) {
		for b.Loop() {
			all(g.view(), g.now)
		}
	})
}
