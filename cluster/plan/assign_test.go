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

func TestAssign(t *testing.T) {
	cases := []struct {
		name  string
		given func(g *testGrid)
		want  []string
	}{
		{name: "a client with a task", given: func(*testGrid) {}, want: []string{"assignment.put c1 [b2 b1] [s1]"}},
		{
			name:  "a client with nothing gets nothing",
			given: func(g *testGrid) { g.client("c2") },
			want:  []string{"assignment.put c1 [b2 b1] [s1]"},
		},
		{
			name: "a client with a backup and no task",
			given: func(g *testGrid) {
				g.client("c2")
				g.queueOf("r", "c2")
			},
			want: []string{"assignment.put c1 [b2 b1] [s1]", "assignment.put c2 [b2 b1] [s1]"},
		},
		{
			name: "nodes that are not ready",
			given: func(g *testGrid) {
				g.mode("b1", fsm.Draining)
				g.mark("s1", fsm.Offline)
			},
			want: []string{"assignment.put c1 [b2] []"},
		},
		{
			name: "no node is online",
			given: func(g *testGrid) {
				for _, id := range []string{"b1", "b2", "s1"} {
					g.mark(id, fsm.Offline)
				}
			},
		},
		{
			name: "a nearly full storage gets no new repository",
			given: func(g *testGrid) {
				g.reportNode(command.ReportNode{ID: "s1", Capacity: fsm.Capacity{Total: 100, Free: 4}})
			},
			want: []string{"assignment.put c1 [b2 b1] []"},
		},
	}

	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			g := newGrid(t)
			c.given(g)
			g.expect(plan.Assign, c.want...)
		})
	}
}

// An offline node keeps its assignments for a while, and the plan returns when it will decide
// again.
func TestAssignPatience(t *testing.T) {
	g := newGrid(t)
	g.expect(plan.Assign, "assignment.put c1 [b2 b1] [s1]")
	g.mark("b2", fsm.Offline)
	do, next := g.plan(plan.Assign)
	if len(do) != 0 || !next.Equal(g.now.Add(5*time.Minute)) {
		t.Fatalf("at once: %v, next in %v", describe(do), next.Sub(g.now))
	}

	g.now = next
	g.expect(plan.Assign, "assignment.put c1 [b1] [s1]")
	g.mark("b2", fsm.Online)
	g.expect(plan.Assign, "assignment.put c1 [b2 b1] [s1]")
}

// A repository with data stays on its storage, whatever happens to that, until the storage is
// removed from the grid.
func TestAssignKeepsData(t *testing.T) {
	g := newGrid(t)
	g.apply(plan.Assign)
	g.queue("r", "t1")
	g.run("r", fsm.Failed) // it may have written data
	g.node("s2", fsm.RoleStorage)

	for _, id := range []string{"s3", "s4", "s5", "s6"} {
		g.node(id, fsm.RoleStorage)
	}

	g.expect(plan.Assign)
	g.mark("s1", fsm.Offline)
	g.now = g.now.Add(time.Hour)
	g.expect(plan.Assign, "assignment.put c1 [b2 b1] [s1 s2]") // a copy, since s1 may not come back
	g.mode("s1", fsm.Draining)
	g.expect(plan.Assign)
	g.do("user:admin", &command.RemoveNode{ID: "s1", Force: true})

	if do := g.apply(plan.Assign); len(do) != 1 {
		t.Fatalf("after its storage was removed: got %v, want 1 of them", do)
	}
}

// The data of a client is stored on as many storages as requested. If several clients share a
// repository, the highest number counts.
func TestAssignCopies(t *testing.T) {
	g := newGrid(t)
	g.apply(plan.Assign)
	g.queue("r", "t1")
	g.run("r", fsm.Succeeded)
	g.node("s2", fsm.RoleStorage)
	g.node("s3", fsm.RoleStorage)
	copies := func(client string, n int) { g.do("user:admin", &command.UpdateClient{ID: client, Copies: &n}) }
	copies("c1", 2)
	g.expect(plan.Assign, "assignment.put c1 [b2 b1] [s1 s2]")

	g.do("user:admin", &command.CreateClient{
		ID:               "c2",
		Name:             "c2",
		SharedRepository: "c1",
		Copies:           3,
	})

	g.expect(plan.Assign, "assignment.put c1 [b2 b1] [s1 s2 s3]")
	copies("c2", 8)
	g.expect(plan.Assign) // there are no more storages
	copies("c2", 1)
	g.expect(plan.Assign) // no storage is dropped before another one has a complete copy
	g.do("user:admin", &command.RemoveNode{ID: "s3", Force: true})
	g.expect(plan.Assign, "assignment.put c1 [b2 b1] [s1 s2]")
}

// A node that joins takes over its share, and nothing else moves. When it leaves again,
// everything is as before.
func TestAssignMovesLittle(t *testing.T) {
	const clients, managers = 200, 5
	g := newEmptyGrid(t)
	for i := range managers {
		g.node(fmt.Sprint("b", i), fsm.RoleBackupManager)
		g.node(fmt.Sprint("s", i), fsm.RoleStorage)
	}

	for i := range clients {
		name := fmt.Sprintf("c%03d", i)
		g.client(name)
		g.task("t-"+name, name)
	}

	first := func(v *fsm.View) (m, s map[string]string) {
		m, s = map[string]string{}, map[string]string{}
		for a := range v.Assignments.All() {
			m[a.ID], s[a.ID] = a.Managers[0], a.Storages[0]
		}
		return m, s
	}

	g.apply(plan.Assign)
	m1, s1 := first(g.view())
	for i := range managers {
		id := fmt.Sprint("b", i)
		n := 0
		for _, m := range m1 {
			if m == id {
				n++
			}
		}

		if n < clients/managers/2 || n > clients/managers*2 {
			t.Errorf("%s is the first of %d of %d clients", id, n, clients)
		}
	}

	g.node("b9", fsm.RoleBackupManager)
	g.node("s9", fsm.RoleStorage)
	g.apply(plan.Assign)
	m2, s2 := first(g.view())

	moved := 0
	for c := range m1 {
		if m2[c] != m1[c] {
			moved++
			if m2[c] != "b9" {
				t.Errorf("client %s moved from %s to %s when b9 came", c, m1[c], m2[c])
			}
		}

		if s2[c] != s1[c] && s2[c] != "s9" {
			t.Errorf("the data of client %s moved from %s to %s when s9 came", c, s1[c], s2[c])
		}
	}

	if moved == 0 || moved > clients/3 {
		t.Errorf("%d of %d clients moved", moved, clients)
	}

	g.do("node:b9", &command.LeaveNode{ID: "b9"})
	g.do("node:s9", &command.LeaveNode{ID: "s9"})
	g.apply(plan.Assign)
	m3, s3 := first(g.view())
	for c := range m1 {
		if m3[c] != m1[c] || s3[c] != s1[c] {
			t.Errorf("client %s did not come back to %s and %s", c, m1[c], s1[c])
		}
	}
}

// Clients with a shared repository use the same storage.
func TestAssignSharedRepository(t *testing.T) {
	g := newEmptyGrid(t)
	for i := range 8 {
		g.node(fmt.Sprint("s", i), fsm.RoleStorage)
	}

	g.node("b", fsm.RoleBackupManager)
	g.client("c0")

	for i := range 6 {
		name := fmt.Sprint("c", i)
		if i > 0 {
			g.do("user:admin", &command.CreateClient{ID: name, Name: name, SharedRepository: "c0"})
		}
		g.task("t"+name, name)
	}

	g.apply(plan.Assign)
	var all []string
	for a := range g.view().Assignments.All() {
		all = append(all, a.Storages...)
	}

	if slices.Sort(all); len(slices.Compact(all)) != 1 {
		t.Errorf("storages %v", all)
	}
}
