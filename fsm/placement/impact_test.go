package placement_test

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/placement"
)

func TestImpact(t *testing.T) {
	env := fsmtest.Populated(t)
	impact := func(id string) placement.Impact {
		n, _ := env.View().Nodes.Get(id)
		return placement.ImpactOf(env.View(), n)
	}

	i := impact("s1")
	switch {
	case !slices.Equal(i.OnlyCopies, []string{"r1"}):
		t.Errorf("of the storage: i.OnlyCopies = %v, want [r1]", i.OnlyCopies)
	case !slices.Equal(i.Clients, []string{"c1"}):
		t.Errorf("of the storage: i.Clients = %v, want [c1]", i.Clients)
	case !slices.Equal(i.Waiting, []string{"c1"}):
		t.Errorf("of the storage: i.Waiting = %v, want [c1]", i.Waiting)
	case len(i.StrandedClients) != 0:
		t.Errorf("of the storage: i.StrandedClients = %q, want none", i.StrandedClients)
	}

	i = impact("b1")
	switch {
	case !slices.Equal(i.Backups, []string{"live"}):
		t.Errorf("of a backup manager: i.Backups = %v, want [live]", i.Backups)
	case len(i.Waiting) != 0:
		t.Errorf("of a backup manager: i.Waiting = %q, want none", i.Waiting)
	case len(i.OnlyCopies) != 0:
		t.Errorf("of a backup manager: i.OnlyCopies = %q, want none", i.OnlyCopies)
	case !slices.Equal(i.StrandedClients, []string{"c1"}):
		t.Errorf("of the machine with the files: i.StrandedClients = %q, want [c1]", i.StrandedClients)
	}

	env.MustApply("user:op", &command.UpdateTask{ID: "t1", Nodes: &[]string{"b1", "b2"}})
	if i := impact("b1"); len(i.StrandedClients) != 0 {
		t.Errorf("of one of two that may: i.StrandedClients = %q, want none", i.StrandedClients)
	}

	i = impact("b2") // only b2 may run the task of c2
	if !slices.Equal(i.StrandedClients, []string{"c2"}) || !slices.Equal(i.Jobs, []string{"restore"}) {
		t.Errorf("of the only one that may: got %+v, want StrandedClients %q and Jobs %q",
			i, []string{"c2"}, []string{"restore"})
	}

	env.MustApply(
		"user:op",
		&command.UpdateClient{
			ID:        "c1",
			Placement: fsm.PlacementChange{Managers: fsm.ConstraintChange{Sites: new([]string{"fra"})}},
		},
		&command.UpdateNode{ID: "b1", Site: new("fra")},
	)

	if i := impact("b1"); !slices.Equal(i.StrandedClients, []string{"c1"}) {
		t.Errorf("of the only one at its site: got %+v, want StrandedClients %q", i, []string{"c1"})
	}
}

func TestImpactOnServers(t *testing.T) {
	env := fsmtest.WithServer(t)
	env.AddAgent()
	if i := placement.ImpactOf(env.View(), env.Node("h1")); !slices.Equal(i.Servers, []string{"v1"}) {
		t.Errorf("got %+v, want Servers %q", i, []string{"v1"})
	}
	if i := placement.ImpactOf(env.View(), env.Node("m1")); len(i.Servers) > 0 {
		t.Errorf("of one that is not the only way: got %+v, want no Servers", i)
	}
}

func TestImpactOfOwnAgent(t *testing.T) {
	env := fsmtest.Populated(t)
	env.Enrol("db-1", "c2")
	node, _ := env.View().Nodes.Get("db-1")
	if i := placement.ImpactOf(env.View(), node); !slices.Equal(i.StrandedClients, []string{"c2"}) {
		t.Errorf("got %+v, want StrandedClients %q", i, []string{"c2"})
	}
}
