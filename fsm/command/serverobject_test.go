package machine

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
)

func TestTakeOverAndAdopt(t *testing.T) {
	l := serverEnv(t)
	managed, adopt := fsm.Managed, fsm.AdoptDrift
	l.mustApply("user:adm", &command.UpdateServer{
		ID:       "v1",
		Mode:     &managed,
		Policy:   &adopt,
		TakeOver: true,
	})

	var said []string
	for e := range l.view().Events.Since(l.view().Index - 1) {
		said = append(said, e.Object.Noun+" "+e.Object.Name+": "+e.Detail)
	}

	if want := []string{
		"nodes sesam-1: cluster mode standalone → managed, drift repair → adopt",
		"groups Tape: taken over from sesam-1",
		"users local: taken over from sesam-1: enabled, groups OPERATOR, Tape",
	}; !slices.Equal(said, want) {
		t.Errorf("the audit trail says %q", said)
	}

	u, ok := l.view().Users.Find("local")
	if !ok || u.Origin != "sesam-1" || u.Password != fsm.NoPassword || len(u.Groups) != 2 {
		t.Fatalf("taken over: %+v", u)
	}
	g, ok := l.view().Groups.Find("Tape")
	if !ok || len(g.Rights) > 0 {
		t.Errorf("group: %+v", g)
	}
	if _, ok := l.view().Users.Find("Administrator"); ok {
		t.Error("the server's own account was taken over")
	}

	l.sync("s1")
	l.mustApply("plan:sync", &command.MarkInSync{ID: "v1", Revision: sesamsync.Revision(l.view().Tables)})
	l.mustApply("node:m1", &command.ObserveObjects{
		Server: "v1",
		Kind:   fsm.ServerUser,
		Objects: []fsm.Observed{
			{Name: "local", Facts: fsm.Facts{Enabled: false}},
			{Name: "fresh", Facts: fsm.Facts{Enabled: true, Comment: "New here"}},
		},
		Gone: []string{"night"},
	})

	l.mustApply("plan:sync", &command.AdoptDrift{ID: "v1", Revision: sesamsync.Revision(l.view().Tables)})
	local, _ := l.view().Users.Find("local")
	fresh, ok := l.view().Users.Find("fresh")
	night, _ := l.view().Users.Find("night")
	if local.Enabled || !ok || fresh.FullName != "New here" || !night.Enabled {
		t.Errorf("adopted: %+v %+v %+v", local, fresh, night)
	}
}

// observe makes the server v1 show more objects of a kind.
func (l *testEnv) observe(kind fsm.RemoteKind, objects ...fsm.Observed) {
	l.t.Helper()
	l.mustApply("node:m1", &command.ObserveObjects{Server: "v1", Kind: kind, Objects: objects})
}

// A user who was removed while a server was standalone is removed there, too, and does not
// come back when its users are taken over.
func TestRemovedUsersAreNotTakenOver(t *testing.T) {
	l := serverEnv(t)
	l.mustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: ptr(fsm.Managed)}, &command.CreateUser{
		ID:       "u-gone",
		Name:     "gone",
		Groups:   []string{fsm.Operators},
		Password: "hash",
	})

	l.sync("s1")
	l.mustApply(
		"user:adm",
		&command.UpdateServer{ID: "v1", Mode: ptr(fsm.Standalone)},
		&command.RemoveUser{ID: "u-gone"},
	)

	l.mustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: ptr(fsm.Managed), TakeOver: true})
	_, back := l.view().Users.Named("gone")
	if back || !slices.Contains(l.steps(), "remove user gone") {
		t.Errorf("the removed user is back: %v; steps: %v", back, l.steps())
	}
}

// Users can also be taken over later. Those that the cluster has disabled in the meantime
// are enabled again.
func TestLateTakeOver(t *testing.T) {
	l := serverEnv(t)
	l.mustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: ptr(fsm.Managed)})
	l.sync("s1")

	if m, _ := l.view().RemoteObject("v1", fsm.ServerUser, "local"); m.Facts.Enabled {
		t.Fatal("what only the server has was not disabled")
	}

	l.mustApply("user:adm", &command.UpdateServer{ID: "v1", TakeOver: true})
	u, ok := l.view().Users.Named("local")
	if !ok || !u.Enabled || len(u.Groups) != 2 {
		t.Errorf("taken over: %+v", u)
	}

	_, err := l.try("user:adm", &command.UpdateServer{ID: "v1", Mode: ptr(fsm.Standalone), TakeOver: true})
	if fsm.CodeOf(err) != fsm.Invalid {
		t.Errorf("taken over from a server that is its own master: %v", err)
	}
}

// Objects that were created on a server since the last look at it are taken over with the
// next one, which is requested at once. Users who would manage other users are left to a
// person.
func TestTakeOverOfNewObjects(t *testing.T) {
	l := serverEnv(t)
	said := l.server().LoginIndex
	l.mustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: ptr(fsm.Managed), TakeOver: true})
	s := l.server()
	if s.LoginIndex == said || !s.Sync.TakingOver {
		t.Errorf("no new look at it is wanted: %+v", s)
	}

	l.observe(fsm.ServerUser, fsm.Observed{Name: "late", Facts: fsm.Facts{Enabled: true, Groups: []string{"Night"}}},
		fsm.Observed{Name: "boss", Facts: fsm.Facts{Enabled: true, Groups: []string{"SUPERUSER"}}})
	l.observe(fsm.ServerGroup, fsm.Observed{Name: "Night", Facts: fsm.Facts{Enabled: true}})
	l.mustApply("node:m1", &command.ObserveServer{ID: "v1"})
	late, ok := l.view().Users.Named("late")

	_, boss := l.view().Users.Named("boss")
	if !ok || len(late.Groups) != 1 || boss || l.server().Sync.TakingOver {
		t.Errorf("taken over: %+v; boss: %v; %+v", late, boss, l.server().Sync)
	}

	l.observe(fsm.ServerUser, fsm.Observed{Name: "later", Facts: fsm.Facts{Enabled: true}})
	l.mustApply("node:m1", &command.ObserveServer{ID: "v1"})
	if _, ok := l.view().Users.Named("later"); ok {
		t.Error("new objects are still taken over")
	}
}

// A server's group with the same name as one of the cluster's is a different group.
func TestGroupNamesGiveNoRights(t *testing.T) {
	l := serverEnv(t)
	l.observe(fsm.ServerGroup, fsm.Observed{Name: "Operators", Facts: fsm.Facts{Enabled: true}})
	l.observe(fsm.ServerUser, fsm.Observed{Name: "lee", Facts: fsm.Facts{Enabled: true, Groups: []string{"Operators"}}})
	l.mustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: ptr(fsm.Managed), TakeOver: true})

	lee, ok := l.view().Users.Named("lee")
	if !ok || len(lee.Groups) > 0 {
		t.Errorf("lee is in the servers' own group Operators, and in the cluster's: %+v", lee)
	}

	for _, name := range []string{"SUPERUSER", "Admin"} {
		if err := checkNewName(&command.CreateGroup{Name: name}); fsm.CodeOf(err) != fsm.Invalid {
			t.Errorf("a group may be called %s: %v", name, err)
		}
		if err := checkNewName(&command.UpdateGroup{Name: ptr(name)}); fsm.CodeOf(err) != fsm.Invalid {
			t.Errorf("a group may be renamed to %s: %v", name, err)
		}
		if old := (&fsm.Group{Name: name}).ServerName(); old != "" {
			t.Errorf("group %s of an older version is %s on servers", name, old)
		}
	}
}

func TestDriftNeedsTheRightToChangeUsers(t *testing.T) {
	l := serverEnv(t)
	l.mustApply("user:root", &command.CreateUser{
		ID:       "u-olga",
		Name:     "olga",
		Groups:   []string{fsm.Operators},
		Password: "hash",
	}, &command.UpdateServer{ID: "v1", Mode: ptr(fsm.Managed)})

	for _, c := range []command.UpdateServer{
		{Mode: ptr(fsm.Standalone)},
		{Policy: ptr(fsm.AdoptDrift)},
		{TakeOver: true},
	} {
		c.ID = "v1"
		if _, err := l.try("user:olga", &c); fsm.CodeOf(err) != fsm.Denied {
			t.Errorf("an operator decides about users: %+v: %v", c, err)
		}
	}
}
