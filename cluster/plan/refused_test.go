package plan_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
)

// refuseSome carries out the orders of a server until there are none left. The server refuses users
// whose name contains an @. For users with a capital letter it reports success but changes nothing.
// refuseSome returns the names in each order.
func (g *testGrid) refuseSome(server string) (orders [][]string) {
	g.t.Helper()
	for runPlans(g, plan.All()); g.view().Jobs.Count("sync", server) > 0; runPlans(g, plan.All()) {
		for j := range g.view().Jobs.By("sync", server) {
			outcome := fsm.Outcome{Status: fsm.Succeeded}
			var names []string
			for i, s := range j.Steps {
				names = append(names, s.Name)
				if strings.Contains(s.Name, "@") {
					outcome.Status, outcome.Error = fsm.Failed, "no such names"
					outcome.UndoneSteps = append(outcome.UndoneSteps, int32(i))
					outcome.AllTried = true
					continue
				}

				if s.Name != strings.ToLower(s.Name) {
					continue
				}

				now := &command.ObserveObjects{Server: server, Kind: s.Kind, Gone: []string{s.Name}}
				if s.Do != fsm.RemoveStep {
					now.Gone = nil
					now.Objects = []fsm.Observed{{Name: s.Name, Facts: s.Facts}}
				}

				g.do("node:"+j.Node, now)
			}

			g.do("node:"+j.Node, &command.FinishJob{ID: j.ID, Attempt: j.Attempt, Outcome: outcome})
			orders = append(orders, names)
		}

		if len(orders) > 20 {
			g.t.Fatalf("the server gets the same orders again and again: got %q, want len(orders) at most 20",
				orders[10:])
		}
	}

	return orders
}

// Changes that a server refuses do not delay the others, however many there are and however
// long they are refused. They are retried later.
func TestRefusedChangesBlockNoOthers(t *testing.T) {
	for _, refused := range []int{1, 2*fsm.MaxSteps + 1} {
		t.Run(fmt.Sprint(refused), func(t *testing.T) {
			g := newEmptyGrid(t)
			id := g.servers(1)[0]
			managed := fsm.Managed
			g.do("user:admin", &command.UpdateServer{ID: id, Mode: &managed})

			for i := range refused {
				name := fmt.Sprintf("a%04d@example.org", i)
				g.do("user:admin", &command.CreateUser{
					ID:       name,
					Name:     name,
					Groups:   []string{fsm.Operators},
					Password: "x",
				})
			}

			g.do("user:admin", &command.CreateUser{
				ID:       "leaver",
				Name:     "leaver",
				Groups:   []string{fsm.Operators},
				Password: "x",
			})

			g.refuseSome(id)
			for range 8 { // retried less and less often
				g.now = g.server(id).Sync.RetryAt.Time()
				if len(g.refuseSome(id)) == 0 {
					t.Fatal("refused changes are not retried")
				}
			}

			if pause := g.server(id).Sync.RetryAt.Time().Sub(g.now); pause < time.Minute {
				t.Errorf("after so many refusals, the next retry comes in %v", pause)
			}

			g.do("user:admin", &command.RemoveUser{ID: "leaver"})
			if orders := fmt.Sprint(g.refuseSome(id)); orders != "[[leaver]]" {
				t.Errorf("orders after a user was removed: got %s, want %q", orders, "[[leaver]]")
			}
			s := g.server(id).Sync
			if s.Failures == 0 || s.Error != "no such names" {
				t.Errorf("the refused changes are forgotten: %+v", s)
			}
		})
	}
}

// A server that reports success but does not apply a change does not get the same order all the
// time.
func TestIneffectiveChangesAreDelayed(t *testing.T) {
	g := newEmptyGrid(t)
	id := g.servers(1)[0]
	managed := fsm.Managed
	g.do("user:admin", &command.UpdateServer{ID: id, Mode: &managed})

	for _, name := range []string{"Ada", "bob"} {
		g.do("user:admin", &command.CreateUser{
			ID:       name,
			Name:     name,
			Groups:   []string{fsm.Operators},
			Password: "x",
		})
	}

	if orders := fmt.Sprint(g.refuseSome(id)); orders != "[[Ada admin bob]]" {
		t.Errorf("orders: got %s, want %q", orders, "[[Ada admin bob]]")
	}
	s := g.server(id).Sync
	if s.Failures != 1 || !strings.Contains(s.Error, "create user Ada") {
		t.Errorf("got %+v, want Failures 1 and %q in Error", s, "create user Ada")
	}

	g.now = g.server(id).Sync.RetryAt.Time()
	if orders := fmt.Sprint(g.refuseSome(id)); orders != "[[Ada]]" {
		t.Errorf("orders after the pause: got %s, want %q", orders, "[[Ada]]")
	}

	g.do("user:admin", &command.RemoveUser{ID: "Ada"})
	g.refuseSome(id)
	s = g.server(id).Sync
	switch {
	case s.Failures != 0:
		t.Errorf("after the user was removed: s.Failures = %v, want 0", s.Failures)
	case s.Error != "":
		t.Errorf("after the user was removed: s.Error = %q, want none", s.Error)
	case s.ReachedRevision != sesamsync.Revision(g.view().Tables):
		t.Errorf("after the user was removed: s.ReachedRevision = %v, want %v",
			s.ReachedRevision, sesamsync.Revision(g.view().Tables))
	}
}
