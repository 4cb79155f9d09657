package plan_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
)

// routeGrid has the managers a, b and c, and a server that any of them may monitor.
type routeGrid struct {
	*testGrid
	id string
}

func newRouteGrid(t *testing.T) routeGrid {
	t.Helper()
	g := routeGrid{testGrid: newEmptyGrid(t)}
	g.id = g.servers(1)[0]
	first := slices.Collect(g.view().Nodes.By("role", fsm.RoleManager))
	for _, id := range []string{"a", "b", "c"} {
		g.node(id, fsm.RoleManager)
	}

	for _, m := range first {
		g.mark(m.ID, fsm.Offline)
	}

	g.do("user:admin", &command.UpdateServer{ID: g.id, Via: new("")})
	return g
}

// lead runs the plan on a leader, and returns the server.
func (g routeGrid) lead(leader string) *fsm.SesamServer {
	runPlans(g.testGrid, map[string]plan.Func{"sync": plan.SyncFrom(leader)})
	s, _ := g.view().Servers.Get(g.id)
	return s
}

// read lets a manager report on the server, if its orders have it.
func (g routeGrid) read(manager string, reaches bool) {
	switch {
	case len(dispatch.Orders(g.view(), manager).Items) == 0:
	case reaches:
		g.do("node:"+manager, &command.ObserveServer{ID: g.id})
	default:
		g.do("node:"+manager, &command.ObserveServer{ID: g.id, Error: "no answer", NoRoute: true})
	}
}

func TestServerIsReachableWhileAnyManagerReachesIt(t *testing.T) {
	g := newRouteGrid(t)
	random := rand.New(rand.NewPCG(1, 2))
	managers := []string{"a", "b", "c"}
	var before []string
	for round := range 300 {
		leader := managers[random.IntN(3)]
		reach := slices.DeleteFunc(slices.Clone(managers), func(string) bool { return random.IntN(2) == 0 })
		oneStays := slices.ContainsFunc(reach, func(m string) bool { return slices.Contains(before, m) })
		before = reach

		for _, i := range slices.Repeat(random.Perm(3), 5) {
			s := g.lead(leader)
			if oneStays && !s.Reachable() {
				t.Fatalf("round %d: %v reach the server, but it is offline: %s", round, reach, s.Error)
			}
			g.read(managers[i], slices.Contains(reach, managers[i]))
		}

		s := g.lead(leader)
		good := s.Reachable() && slices.Contains(reach, s.Monitor)
		if len(reach) == 0 {
			good = s.Error == "no answer (tried from a, b, c)"
		}
		if !good || slices.Contains(reach, leader) && s.Monitor != leader {
			t.Fatalf("round %d: %s leads and %v reach it: got %s with %q", round, leader, reach, s.Monitor, s.Error)
		}
	}
}

func TestOtherFailuresOfMonitors(t *testing.T) {
	for name, c := range map[string]struct {
		event           func(g routeGrid)
		monitor, reason string
	}{
		"a refused login is not repeated": {func(g routeGrid) {
			g.do("node:a", &command.ObserveServer{ID: g.id, Error: "refused"})
			g.lead("b")
		}, "a", "refused"},
		"a silent manager is replaced": {func(g routeGrid) { g.now = g.now.Add(fsm.MaxUnread) }, "b", ""},
		"the untried managers go away": {func(g routeGrid) {
			g.read("a", false)
			g.mark("b", fsm.Offline)
			g.mark("c", fsm.Offline)
		}, "a", "no answer (tried from a)"},
		"via ends the failover": {func(g routeGrid) {
			g.read("a", false)
			g.do("user:admin", &command.UpdateServer{ID: g.id, Via: new("a")})
		}, "a", ""},
	} {
		t.Run(name, func(t *testing.T) {
			g := newRouteGrid(t)
			g.lead("a")
			c.event(g)
			s := g.lead("a")
			if s.Monitor != c.monitor || s.Error != c.reason {
				t.Errorf("got %s with %q, want %s with %q", s.Monitor, s.Error, c.monitor, c.reason)
			}
		})
	}
}
