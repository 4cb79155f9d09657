package command_test

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/sesamsync"
)

func TestTakeOverAndAdopt(t *testing.T) {
	env := fsmtest.WithServer(t)
	managed, adopt := fsm.Managed, fsm.AdoptDrift
	env.MustApply("user:adm", &command.UpdateServer{
		ID:       "v1",
		Mode:     &managed,
		Policy:   &adopt,
		TakeOver: true,
	})

	var said []string
	for e := range env.View().Events.Since(env.View().Index - 1) {
		said = append(said, e.Object.Noun+" "+e.Object.Name+": "+e.Detail)
	}

	if want := []string{
		"nodes sesam-1: cluster_mode: standalone → managed; drift_policy: repair → adopt; " +
			"cluster mode standalone → managed, drift repair → adopt",
		"groups Tape: taken over from sesam-1",
		"users local: taken over from sesam-1: enabled, groups OPERATOR, Tape",
	}; !slices.Equal(said, want) {
		t.Errorf("the audit trail says %q", said)
	}

	u, ok := env.View().Users.Find("local")
	switch {
	case !ok:
		t.Fatal("taken over: Users.Find(local) finds nothing")
	case u.Origin != "sesam-1":
		t.Fatalf("taken over: u.Origin = %q, want sesam-1", u.Origin)
	case u.Password != fsm.NoPassword:
		t.Fatalf("taken over: u.Password = %q, want %q", u.Password, fsm.NoPassword)
	}

	checkImportedGroups(t, u, 2)
	g, ok := env.View().Groups.Find("Tape")
	if !ok || len(g.Rights) > 0 {
		t.Errorf("group: %+v", g)
	}
	if _, ok := env.View().Users.Find("Administrator"); ok {
		t.Error("the server's own account was taken over")
	}

	env.MustApply("node:m1", &command.ObserveServer{ID: "v1"}) // ends the take-over
	env.PairOp()
	env.Sync("s1")
	env.MustApply("plan:sync", &command.MarkInSync{ID: "v1", Revision: sesamsync.Revision(env.View().Tables)})
	env.MustApply("node:m1", &command.ObserveObjects{
		Server: "v1",
		Kind:   fsm.ServerUser,
		Objects: []fsm.Observed{
			{Name: "local", Remote: "6", Facts: fsm.Facts{Enabled: false}},
			{Name: "fresh", Remote: "20", Facts: fsm.Facts{Enabled: true, Comment: "New here"}},
		},
		Gone: []string{"night"},
	})

	env.MustApply("plan:sync", &command.AdoptDrift{ID: "v1", Revision: sesamsync.Revision(env.View().Tables)})
	local, _ := env.View().Users.Find("local")
	fresh, ok := env.View().Users.Find("fresh")
	night, _ := env.View().Users.Find("night")
	switch {
	case local.Enabled:
		t.Error("adopted: local.Enabled = true, want false")
	case !ok:
		t.Error("adopted: Users.Find(fresh) finds nothing")
	case fresh.FullName != "New here":
		t.Errorf("adopted: fresh.FullName = %q, want %q", fresh.FullName, "New here")
	case !night.Enabled:
		t.Error("adopted: night.Enabled = false, want true")
	}
}

// A user who was removed while a server was standalone is removed there, too, and does not
// come back when its users are taken over.
func TestRemovedUsersAreNotTakenOver(t *testing.T) {
	env := fsmtest.WithServer(t)
	env.MustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: new(fsm.Managed)}, &command.CreateUser{
		ID:       "u-gone",
		Name:     "gone",
		Groups:   []string{fsm.Operators},
		Password: "hash",
	})

	env.Sync("s1")
	env.MustApply(
		"user:adm",
		&command.UpdateServer{ID: "v1", Mode: new(fsm.Standalone)},
		&command.RemoveUser{ID: "u-gone"},
	)

	env.MustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: new(fsm.Managed), TakeOver: true})
	_, back := env.View().Users.Named("gone")
	if back || !slices.Contains(env.Steps(), "remove user gone") {
		t.Errorf("the removed user is back: %v; steps: %v", back, env.Steps())
	}
}

// Users can also be taken over later. Those that the cluster has disabled in the meantime
// are enabled again.
func TestLateTakeOver(t *testing.T) {
	env := fsmtest.WithServer(t)
	env.MustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: new(fsm.Managed)})
	env.Sync("s1")

	if m, _ := env.View().RemoteObject("v1", fsm.ServerUser, "local"); m.Facts.Enabled {
		t.Fatal("what only the server has was not disabled")
	}

	env.MustApply("user:adm", &command.UpdateServer{ID: "v1", TakeOver: true})
	u, ok := env.View().Users.Named("local")
	switch {
	case !ok:
		t.Fatal("taken over: Users.Named(local) finds nothing")
	case !u.Enabled:
		t.Error("taken over: u.Enabled = false, want true")
	}

	checkImportedGroups(t, u, 2)

	_, err := env.Try("user:adm", &command.UpdateServer{ID: "v1", Mode: new(fsm.Standalone), TakeOver: true})
	if fsm.CodeOf(err) != fsm.Invalid {
		t.Errorf("taken over from a server that is its own master: got %v, want the code %q", err, fsm.Invalid)
	}
}

// Objects that were created on a server since the last look at it are taken over with the
// next one, which is requested at once. Not even a superuser of the server gets rights
// in the grid by that.
func TestTakeOverOfNewObjects(t *testing.T) {
	env := fsmtest.WithServer(t)
	said := env.Server().LoginIndex
	env.MustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: new(fsm.Managed), TakeOver: true})
	s := env.Server()
	if s.LoginIndex == said || !s.Sync.TakingOver {
		t.Errorf("no new look at it is wanted: %+v", s)
	}

	env.Observe(fsm.ServerUser, fsm.Observed{Name: "late", Facts: fsm.Facts{Enabled: true, Groups: []string{"Night"}}},
		fsm.Observed{Name: "boss", Facts: fsm.Facts{Enabled: true, Groups: []string{"SUPERUSER"}}})
	env.Observe(fsm.ServerGroup, fsm.Observed{Name: "Night", Facts: fsm.Facts{Enabled: true}})
	env.MustApply("node:m1", &command.ObserveServer{ID: "v1"})

	for _, name := range []string{"late", "boss"} {
		u, ok := env.View().Users.Named(name)
		if !ok {
			t.Fatalf("taken over: Users.Named(%s) finds nothing", name)
		}

		checkImportedGroups(t, u, 1)
	}

	if env.Server().Sync.TakingOver {
		t.Error("taken over: env.Server().Sync.TakingOver = true, want false")
	}

	env.Observe(fsm.ServerUser, fsm.Observed{Name: "later", Facts: fsm.Facts{Enabled: true}})
	env.MustApply("node:m1", &command.ObserveServer{ID: "v1"})
	if _, ok := env.View().Users.Named("later"); ok {
		t.Error("new objects are still taken over")
	}
}

// checkImportedGroups checks that an imported user has no groups in the grid, and a number of them on the server.
func checkImportedGroups(t *testing.T, u *fsm.User, want int) {
	t.Helper()
	account, _ := u.AccountOn("v1")
	if len(u.Groups) > 0 || len(account.Groups) != want {
		t.Errorf("%s has the groups %q in the grid and %q on the server, want none and %d",
			u.Name, u.Groups, account.Groups, want)
	}
}
