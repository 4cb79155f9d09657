package plan_test

import (
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestServerThatNobodyReadsIsUnreachable(t *testing.T) {
	g := newEmptyGrid(t)
	id := g.servers(1)[0]
	monitor := "node:h-" + id

	after := func(d time.Duration, want bool) {
		t.Helper()
		g.now = g.now.Add(d)
		runPlans(g, map[string]plan.Func{"sync": plan.Sync})
		if s, _ := g.view().Servers.Get(id); s.Reachable() != want {
			t.Fatalf("after %v: got the error %q, want reachable: %v", d, s.Error, want)
		}
	}

	for range 5 {
		g.do(monitor, &command.ConfirmRead{ID: id})
		after(fsm.ConfirmInterval, true)
	}

	after(fsm.MaxUnread, false)
	if err := g.try(monitor, &command.ConfirmRead{ID: id}); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("got %v, want a conflict that makes the node report again", err)
	}

	g.do(monitor, &command.ObserveServer{ID: id})
	after(time.Second, true)
}
