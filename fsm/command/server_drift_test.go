package command_test

import (
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/sesamsync"
)

func TestDriftNeedsTheRightToChangeUsers(t *testing.T) {
	env := fsmtest.WithServer(t)
	env.MustApply("user:root", &command.CreateUser{
		ID:       "u-olga",
		Name:     "olga",
		Groups:   []string{fsm.Operators},
		Password: "hash",
	}, &command.UpdateServer{ID: "v1", Mode: new(fsm.Managed)})

	for _, c := range []command.UpdateServer{
		{Mode: new(fsm.Standalone)},
		{Policy: new(fsm.AdoptDrift)},
		{TakeOver: true},
	} {
		c.ID = "v1"
		if _, err := env.Try("user:olga", &c); fsm.CodeOf(err) != fsm.Denied {
			t.Errorf("an operator decides about users: %+v: got %v, want the code %q", c, err, fsm.Denied)
		}
	}
}

// The differences of a server with the policy report are resolved object by object.
func TestDriftIsResolvedByObject(t *testing.T) {
	env := fsmtest.WithServer(t)
	env.PairOp()
	env.Observe(fsm.ServerGroup, fsm.Observed{Name: "OPERATOR", Remote: "2", Facts: fsm.Facts{Enabled: true}})
	env.MustApply(
		"user:root",
		&command.UpdateGroup{ID: "operators", External: &[]string{"ops"}},
		&command.PutACL{Noun: "clients", Object: "web", Groups: []string{fsm.Operators}},
		&command.CreateCredential{
			ID:        "cr1",
			Name:      "ldap",
			Servers:   []string{"*"},
			Sealed:    []byte("sealed"),
			Directory: fsm.Directory{Type: fsm.LDAP, URL: "ldaps://ldap"},
		},
	)

	env.MustApply("user:root", &command.UpdateServer{
		ID:     "v1",
		Mode:   new(fsm.Managed),
		Policy: new(fsm.ReportDrift),
	})

	env.Sync("s1")
	env.MustApply("plan:sync", &command.MarkInSync{ID: "v1", Revision: sesamsync.Revision(env.View().Tables)})
	there := func(kind fsm.RemoteKind, gone string, objects ...fsm.Observed) {
		o := &command.ObserveObjects{Server: "v1", Kind: kind, Objects: objects}
		if gone != "" {
			o.Gone = []string{gone}
		}
		env.MustApply("node:m1", o)
	}

	there(
		fsm.ServerUser,
		"ru",
		fsm.Observed{Name: "adm", Remote: "r-adm", Facts: fsm.Facts{Enabled: false, Groups: []string{"BACKUP"}}},
		fsm.Observed{
			Name:   "bu",
			Remote: "r-bu",
			Facts:  fsm.Facts{Enabled: true, Comment: "x", Groups: []string{"BACKUP"}},
		},
		fsm.Observed{Name: "fresh", Remote: "20", Facts: fsm.Facts{Enabled: true}},
	)

	there(fsm.ServerExternal, "", fsm.Observed{
		Name:   "ops",
		Remote: "r-ops",
		Facts:  fsm.Facts{Enabled: true, Groups: []string{"RESTORE"}},
	})

	there(fsm.ServerACL, "", fsm.Observed{
		Name:   "clients/web",
		Remote: "r-clients/web",
		Facts:  fsm.Facts{Enabled: true, Rights: []string{"USER/ru"}},
	})

	there(fsm.ServerCredential, "", fsm.Observed{
		Name:   "ldap",
		Remote: "r-ldap",
		Facts:  fsm.Facts{Enabled: true, Directory: &fsm.Directory{Type: fsm.LDAP, URL: "ldaps://other", Rank: 2}},
	})

	note := func() {
		env.MustApply("plan:sync", &command.RecordDrift{
			ID:       "v1",
			Revision: sesamsync.Revision(env.View().Tables),
			Drift:    sesamsync.Differences(env.View(), env.Server()),
		})
	}

	note()
	if got := conflicts(env); len(got) != 7 {
		t.Fatalf("got %q, want 7 of them", got)
	}
	_, err := env.Try("user:root", &command.ResolveConflict{Kind: fsm.ServerUser, Name: "ru", Winner: "v1"})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a user was removed because one server lacks them: got %v, want the code %q", err, fsm.Conflict)
	}

	late := &command.RecordDrift{
		ID:       "v1",
		Revision: sesamsync.Revision(env.View().Tables),
		Drift:    sesamsync.Differences(env.View(), env.Server()),
		From:     env.Server().Index,
	}

	// repair this one
	env.MustApply("user:root", &command.ResolveConflict{Kind: fsm.ServerUser, Name: "bu", Winner: fsm.OriginCluster})
	if _, err := env.Try("plan:sync", late); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("an outdated plan replaced a person's decision: got %v, want the code %q", err, fsm.Conflict)
	}
	s := env.Server().Sync
	if !s.NeedsComparison || len(s.Drift) != 6 {
		t.Errorf("%+v", s)
	}

	for kind, name := range map[fsm.RemoteKind]string{
		fsm.ServerUser:       "adm",
		fsm.ServerExternal:   "ops",
		fsm.ServerACL:        "clients/web",
		fsm.ServerCredential: "ldap",
	} {
		env.MustApply("user:root", &command.ResolveConflict{Kind: kind, Name: name, Winner: "sesam-1"})
	}

	env.MustApply("user:root", &command.ResolveConflict{Kind: fsm.ServerUser, Name: "fresh", Winner: "sesam-1"})
	adm, _ := env.View().Users.Find("adm")
	fresh, known := env.View().Users.Find("fresh")
	acl, _ := env.View().ACLs.Get("clients/c1")

	cr, _ := env.View().Credentials.Get("cr1")
	switch {
	case adm.Enabled:
		t.Error("adopted: adm.Enabled = true, want false")
	case !slices.Equal(adm.Groups, []string{"backup-users"}):
		t.Errorf("adopted: adm.Groups = %v, want [backup-users]", adm.Groups)
	case !known:
		t.Error("adopted: known = false, want true")
	case !fresh.Enabled:
		t.Error("adopted: fresh.Enabled = false, want true")
	case !slices.Equal(sesamsync.ExternalGroups(env.View().Tables)["ops"], []string{"RESTORE"}):
		t.Errorf("adopted: sesamsync.ExternalGroups().ops = %v, want [RESTORE]",
			sesamsync.ExternalGroups(env.View().Tables)["ops"])
	case len(acl.UserIDs)+len(acl.GroupIDs) > 0: // a server can remove entries from the cluster's list, but add none
		t.Errorf("adopted: the list has the users %q and the groups %q, want none", acl.UserIDs, acl.GroupIDs)
	case cr.Directory.URL != "ldaps://other":
		t.Errorf("adopted: cr.Directory.URL = %q, want ldaps://other", cr.Directory.URL)
	case string(cr.Sealed) != "sealed":
		t.Errorf("adopted: cr.Sealed = %q, want sealed", string(cr.Sealed))
	}

	if got := conflicts(env); !slices.Equal(got, []string{"user ru exists cluster/v1"}) {
		t.Errorf("left: got %q, want %q", got, []string{"user ru exists cluster/v1"})
	}
	if got := env.Steps(); !slices.Equal(got, []string{"change user bu comment", "create user ru"}) {
		t.Errorf("remaining steps: got %q, want %q", got, []string{"change user bu comment", "create user ru"})
	}

	e := env.LastEvent()
	switch {
	case e.Action != "sync.resolve":
		t.Errorf("in the audit trail: e.Action = %q, want sync.resolve", e.Action)
	case e.Object.Name != "fresh":
		t.Errorf("in the audit trail: e.Object.Name = %q, want fresh", e.Object.Name)
	case !strings.Contains(e.Detail, "sesam-1"):
		t.Errorf("in the audit trail: e.Detail = %q, want it to contain sesam-1", e.Detail)
	}

	fsmtest.CheckInvariants(env)
}

func TestDisablingAgainOverrulesDrift(t *testing.T) {
	env := fsmtest.WithSyncedUser(t, fsm.ReportDrift)
	disable := &command.UpdateUser{ID: "ada", Enabled: new(false)}
	env.MustApply("user:root", disable)
	env.Sync("disable")

	env.SeeAda("r-ada", 200, true)
	steps := sesamsync.Differences(env.View(), env.Server())
	env.MustApply("plan:sync", &command.RecordDrift{
		ID:       "v1",
		Drift:    fsm.Drift(steps),
		Revision: sesamsync.Revision(env.View().Tables),
	})

	for _, want := range []int{0, 1} {
		steps = sesamsync.Differences(env.View(), env.Server())
		if got := sesamsync.ClusterChanges(env.View().Tables, env.Server(), steps); len(got) != want {
			t.Errorf("got the changes %+v, want %d", got, want)
		}
		env.MustApply("user:root", disable)
	}
}
