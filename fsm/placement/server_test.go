package placement_test

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/placement"
)

func TestResponsibleServers(t *testing.T) {
	env := fsmtest.WithTwoServers(t)
	responsible := func(client string) (ids []string) {
		for _, s := range placement.ResponsibleServers(env.View(), client) {
			ids = append(ids, s.ID)
		}
		return ids
	}

	expect := func(what, client string, want ...string) {
		t.Helper()
		if got := responsible(client); !slices.Equal(got, want) {
			t.Errorf("%s: %v, not %v", what, got, want)
		}
	}

	client, _ := env.View().Clients.Get("c1")
	other, _ := env.View().Clients.Get("c2")
	expect("nobody knows it", "nope")
	expect("one knows it", "web", "v1")

	env.MustApply(
		"node:m1",
		&command.ObserveObjects{
			Server:  "v2",
			Kind:    fsm.ServerClient,
			Objects: []fsm.Observed{{Name: "web", Remote: "9"}, {Name: other.Name}},
		},
		&command.ObserveObjects{Server: "v2", Kind: fsm.ServerTask, Objects: []fsm.Observed{{Name: "nope"}}},
	)

	expect("two know it", "web", "v1", "v2")
	expect("one is not let through to", "nope")
	expect("by id", "c2", "v2")

	before, _ := env.View().Assignments.Get("c1")
	env.MustApply("user:adm", &command.AssignServer{Client: "c1", Server: "sesam-1"})
	expect("assigned", client.Name, "v1")
	a, _ := env.View().Assignments.Get("c1")
	if !slices.Equal(a.Managers, before.Managers) || env.View().Assignments.Count("node", "v1") != 1 {
		t.Errorf("%+v", a)
	}

	env.MustApply("plan:assign", &command.PutAssignment{
		Client:   "c1",
		From:     a.Index,
		Managers: []string{"b2"},
		Storages: a.Storages,
	})

	expect("after the plan has chosen anew", client.Name, "v1")
	env.MustApply("user:adm", &command.UpdateServer{ID: "v1", PassThrough: new(false)})
	expect("the one that it is assigned to lets nobody through", client.Name)
	env.MustApply("user:adm", &command.AssignServer{Client: "c1"})
	expect("no longer assigned", client.Name, "v2") // it knows that client, too

	env.MustApply(
		"user:adm",
		&command.AssignServer{Client: "c1", Server: "v1"},
		&command.AssignServer{Client: "c2", Server: "v1"},
		&command.RemoveNode{ID: "v1"},
	)

	kept, ok := env.View().Assignments.Get("c1")
	if !ok || kept.Server != "" {
		t.Errorf("assignment after its server was removed: got %+v, want one without a server", kept)
	}
	if _, ok := env.View().Assignments.Get("c2"); ok {
		t.Error("an assignment without nodes is left")
	}

	for name, c := range map[string]struct {
		by   string
		cmd  command.AssignServer
		code fsm.Code
	}{
		"no client":         {"user:adm", command.AssignServer{Client: "x", Server: "v2"}, fsm.NotFound},
		"no node":           {"user:adm", command.AssignServer{Client: "c1", Server: "x"}, fsm.Invalid},
		"not a server":      {"user:adm", command.AssignServer{Client: "c1", Server: "b1"}, fsm.Invalid},
		"without the right": {"user:aud", command.AssignServer{Client: "c1", Server: "v2"}, fsm.Denied},
		"by a plan":         {"plan:assign", command.AssignServer{Client: "c1", Server: "v2"}, fsm.Denied},
	} {
		if _, err := env.Try(c.by, &c.cmd); fsm.CodeOf(err) != c.code {
			t.Errorf("%s: got %v, want the code %q", name, err, c.code)
		}
	}
}
