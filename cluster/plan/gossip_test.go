package plan_test

import (
	"testing"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
)

// A key is changed in steps. Each waits for all managers that are up, and for no others.
func TestGossip(t *testing.T) {
	g := newEmptyGrid(t)
	g.do("plan:members", &command.MarkNode{ID: "m1", From: fsm.Joining, To: fsm.Online})
	g.node("m2", fsm.RoleManager)
	g.node("m3", fsm.RoleManager)
	g.do("plan:members", &command.MarkNode{ID: "m3", From: fsm.Online, To: fsm.Offline})

	turns := func(want bool) {
		t.Helper()
		do, _ := plan.Gossip(g.view(), g.now)
		if want != (len(do) == 1) {
			t.Fatalf("with %+v: %d commands", g.view().GossipRing(), len(do))
		}

		for _, cmd := range do {
			g.do("plan:gossip", cmd)
		}
	}

	turns(false)
	key := func(id string) fsm.GossipKey { return fsm.GossipKey{ID: id, Sealed: []byte(id)} }
	g.do("user:admin", &command.RotateGossip{Key: key("new"), Old: key("old")})

	for range 2 {
		version := g.view().GossipRing().Version
		turns(false)
		g.do("node:m1", &command.ReportGossipVersion{Version: version})
		turns(false)
		g.do("node:m2", &command.ReportGossipVersion{Version: version})
		turns(true)
	}

	r := g.view().GossipRing()
	if r.Changing() || r.Keys[0].ID != "new" {
		t.Errorf("at the end: %+v", r)
	}

	turns(false)
}
