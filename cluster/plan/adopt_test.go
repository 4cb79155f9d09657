package plan_test

import (
	"slices"
	"testing"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
)

// Objects that the cluster has disabled on a server are only restored on request, not by the next
// adoption.
func TestAdoptionSkipsObjectsDisabledByCluster(t *testing.T) {
	for _, gives := range []string{"OPERATOR", "SUPERUSER"} {
		g := newEmptyGrid(t)
		id := g.managedServer(fsm.RepairDrift)
		g.observe(id, fsm.ServerExternal, "CN=Old", gives)
		g.completeSync(id)
		adopt := fsm.AdoptDrift
		g.do("user:admin", &command.UpdateServer{ID: id, Policy: &adopt})
		g.completeSync(id)
		g.user(id, "night", "OPERATOR") // something to adopt

		for gr := range g.view().Groups.All() {
			if len(gr.External) > 0 {
				t.Errorf("without a request, group %s is given to %q", gr.Name, gr.External)
			}
		}
	}
}

// A new user with the name of a removed one is a different user.
func TestAdoptionDoesNotRestoreRemovedUser(t *testing.T) {
	g := newEmptyGrid(t)
	g.client("web")
	id := g.managedServer(fsm.AdoptDrift)
	g.completeSync(id)
	g.user(id, "ada", "OPERATOR")
	g.do("user:admin", &command.PutACL{Noun: "clients", Object: "web", Users: []string{"ada"}})
	g.completeSync(id)
	old, _ := g.view().Users.Named("ada")
	g.do("user:admin", &command.RemoveUser{ID: old.ID})
	g.completeSync(id)
	g.do("node:h-"+id, &command.ObserveObjects{Server: id, Kind: fsm.ServerUser, Gone: []string{"ada"}})
	g.completeSync(id)
	g.user(id, "ada", "OPERATOR")

	ada, ok := g.view().Users.Named("ada")
	if !ok {
		t.Fatal("not adopted")
	}
	web, _ := g.view().Clients.Get("web")
	if g.view().BlockingACL(ada, g.view().GuardsOf(web)...) == nil {
		t.Error("the new user has the access rights of the removed one")
	}
}

// A new account in a new group keeps both that group and its predefined one, on its server only.
func TestAdoptionCreatesGroupsFirst(t *testing.T) {
	g := newEmptyGrid(t)
	id := g.managedServer(fsm.AdoptDrift)
	g.completeSync(id)
	g.observe(id, fsm.ServerGroup, "Night shift")
	g.user(id, "ada", "Night shift", "OPERATOR")

	ada, hasUser := g.view().Users.Named("ada")
	night, hasGroup := g.view().Groups.Named("Night shift")
	if !hasUser || !hasGroup {
		t.Fatalf("got the user %+v and the group %+v, want both", ada, night)
	}

	account, _ := ada.AccountOn(id)
	if len(account.Groups) != 2 || !slices.Contains(account.Groups, night.ID) || len(ada.Groups) > 0 {
		t.Errorf("got %+v, want an account in two groups, one of them %q, and no groups in the grid", ada, night.ID)
	}

	g.user(id, "-kurt", "OPERATOR")
	if _, ok := g.view().Users.Named("-kurt"); ok {
		t.Error("a name that looks like a flag was adopted")
	}
}

// A change that a server refuses does not affect how its drift is handled. Once nothing is
// refused any more, the failure disappears.
func TestRefusedChangesKeepDriftPolicy(t *testing.T) {
	for _, policy := range []fsm.DriftPolicy{fsm.ReportDrift, fsm.AdoptDrift} {
		g := newEmptyGrid(t)
		g.do("user:admin", &command.CreateUser{
			ID:       "odd",
			Name:     "odd@example.org",
			Groups:   []string{fsm.Operators},
			Password: "x",
		})

		id := g.managedServer(policy)
		g.refuseSome(id)
		g.observe(id, fsm.ServerUser, "night", "OPERATOR")
		g.observe(id, fsm.ServerUser, "odd/name", "OPERATOR") // always remains a conflict
		g.refuseSome(id)
		runPlans(g, plan.All())

		if m, _ := g.view().RemoteObject(id, fsm.ServerUser, "night"); !m.Facts.Enabled {
			t.Errorf("policy %s: a user created on the server was disabled there", policy)
		}
		if _, ok := g.view().Users.Named("night"); ok != (policy == fsm.AdoptDrift) {
			t.Errorf("policy %s: adopted: got %v, want %v", policy, ok, (policy == fsm.AdoptDrift))
		}

		g.do("user:admin", &command.RemoveUser{ID: "odd"})
		g.refuseSome(id)
		s := g.server(id).Sync
		switch {
		case s.Failures > 0:
			t.Errorf("policy %s: s.Failures = %v, want 0", policy, s.Failures)
		case s.Error != "":
			t.Errorf("policy %s: s.Error = %q, want none", policy, s.Error)
		case len(s.Drift) == 0:
			t.Errorf("policy %s: s.Drift is empty, want some", policy)
		}
	}
}
