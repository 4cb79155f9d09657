package machine

import (
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
)

// conflictEnv returns a test environment with a second server, whose users op and local have other
// data.
func conflictEnv(t *testing.T) *testEnv {
	l := serverEnv(t)
	l.mustApply("user:adm", &command.AddServer{
		ID:          "v2",
		Name:        "sesam-2",
		Address:     "https://sesam-2:11401",
		Account:     "bcm",
		Password:    []byte("sealed"),
		Fingerprint: finger,
	})

	l.mustApply("plan:sync", &command.AssignMonitor{ID: "v2", To: "m1"})
	l.mustApply("node:m1", &command.ObserveServer{ID: "v2", Release: "5.1"},
		&command.ObserveObjects{
			Server:   "v2",
			Kind:     fsm.ServerUser,
			Complete: true,
			Objects: []fsm.Observed{
				{Name: "Administrator", Facts: fsm.Facts{Enabled: false}},
				{
					Name:      "local",
					Remote:    "9",
					Facts:     fsm.Facts{Enabled: true, Groups: []string{"BACKUP"}, Comment: "Loc"},
					Changed:   startTime,
					ChangedBy: "ada",
				},
				{Name: "ru", Remote: "3", Facts: fsm.Facts{Enabled: true, Groups: []string{"RESTORE"}}},
			},
		})

	return l
}

// conflicts describes the conflicts, one in each text.
func (l *testEnv) conflicts() []string {
	var all []string
	for _, c := range sesamsync.SyncConflicts(l.view().Tables) {
		var sides []string
		for _, s := range c.Sides {
			sides = append(sides, s.Origin)
		}
		all = append(all, string(c.Kind)+" "+c.Name+" "+strings.Join(c.Fields, "+")+" "+strings.Join(sides, "/"))
	}

	return all
}

func TestConflictsBetweenOrigins(t *testing.T) {
	l := conflictEnv(t)
	want := []string{"user local comment+groups v1/v2", "user op enabled cluster/v1"}
	if got := l.conflicts(); !slices.Equal(got, want) {
		t.Fatalf("%q", got)
	}

	c := sesamsync.SyncConflict(l.view().Tables, fsm.ServerUser, "local")
	if c.Sides[1].Changed != startTime || c.Sides[1].ChangedBy != "ada" || c.Sides[0].Changed != 0 {
		t.Errorf("who changed it: %+v", c.Sides)
	}

	for name, b := range map[string]struct {
		by   string
		cmd  command.ResolveConflict
		want fsm.Code
	}{
		"no such kind": {
			by:   "user:adm",
			cmd:  command.ResolveConflict{Kind: "client", Name: "web", Winner: "cluster"},
			want: fsm.Invalid,
		},
		"no conflict": {
			by:   "user:adm",
			cmd:  command.ResolveConflict{Kind: fsm.ServerUser, Name: "ru", Winner: "cluster"},
			want: fsm.NotFound,
		},
		"none such": {
			by:   "user:adm",
			cmd:  command.ResolveConflict{Kind: fsm.ServerUser, Name: "nobody", Winner: "cluster"},
			want: fsm.NotFound,
		},
		"an unknown origin": {
			by:   "user:adm",
			cmd:  command.ResolveConflict{Kind: fsm.ServerUser, Name: "local", Winner: "sesam-9"},
			want: fsm.Invalid,
		},
		"no side of it": {
			by:   "user:adm",
			cmd:  command.ResolveConflict{Kind: fsm.ServerUser, Name: "op", Winner: "sesam-2"},
			want: fsm.Invalid,
		},
		"nothing taken": {"user:adm", command.ResolveConflict{Kind: fsm.ServerUser, Name: "op"}, fsm.Invalid},
		"seen otherwise": {
			by: "user:adm",
			cmd: command.ResolveConflict{
				Kind:   fsm.ServerUser,
				Name:   "op",
				Winner: "v1",
				Index:  1,
			},
			want: fsm.Precondition,
		},
		"no right": {
			by:   "user:op",
			cmd:  command.ResolveConflict{Kind: fsm.ServerUser, Name: "op", Winner: "v1"},
			want: fsm.Denied,
		},
		"an unknown group": {
			by:   "user:adm",
			cmd:  command.ResolveConflict{Kind: fsm.ServerUser, Name: "local", Winner: "v1"},
			want: fsm.Conflict,
		},
	} {
		if _, err := l.try(b.by, &b.cmd); fsm.CodeOf(err) != b.want {
			t.Errorf("%s: %v", name, err)
		}
	}

	l.mustApply("user:adm", &command.ResolveConflict{
		Kind:   fsm.ServerUser,
		Name:   "local",
		Winner: "sesam-2",
		Index:  c.Index,
	},
		&command.ResolveConflict{Kind: fsm.ServerUser, Name: "op", Winner: fsm.OriginCluster})

	u, ok := l.view().Users.Find("local")
	if !ok ||
		u.FullName != "Loc" ||
		!slices.Equal(u.Groups, []string{"backup-users"}) ||
		u.Password != fsm.NoPassword ||
		u.Origin != "sesam-2" {
		t.Errorf("taken: %+v", u)
	}

	if got := l.conflicts(); len(got) > 0 {
		t.Errorf("resolved conflicts are back: %q", got)
	}

	l.mustApply("node:m1", &command.ObserveObjects{
		Server:  "v1",
		Kind:    fsm.ServerUser,
		Objects: []fsm.Observed{{Name: "op", Facts: fsm.Facts{Enabled: true, Comment: "other"}}},
	})

	if got := l.conflicts(); !slices.Equal(got, []string{"user op comment+groups cluster/v1"}) {
		t.Errorf("after a change on the server: %q", got)
	}

	checkInvariants(l)
}

// Resolving a conflict gives nobody more rights than the author has, and the last superuser
// stays one.
func TestConflictsRespectRanks(t *testing.T) {
	l := conflictEnv(t)
	l.mustApply("node:m1", &command.ObserveObjects{
		Server: "v2",
		Kind:   fsm.ServerUser,
		Objects: []fsm.Observed{
			{Name: "adm", Facts: fsm.Facts{Enabled: true, Groups: []string{"SUPERUSER"}}},
			{Name: "local", Facts: fsm.Facts{Enabled: true, Groups: []string{"SUPERUSER"}}},
		},
	})

	for _, name := range []string{"adm", "local"} {
		_, err := l.try("user:adm", &command.ResolveConflict{Kind: fsm.ServerUser, Name: name, Winner: "v2"})
		if fsm.CodeOf(err) != fsm.Denied {
			t.Errorf("%s rises: %v", name, err)
		}
	}

	l.mustApply("user:root", &command.ResolveConflict{Kind: fsm.ServerUser, Name: "adm", Winner: "v2"})
	l.mustApply(
		"user:root",
		&command.UpdateUser{ID: "u-root2", Enabled: ptr(false)},
		&command.UpdateUser{ID: "u-root", Enabled: ptr(false)},
	)

	l.mustApply("node:m1", &command.ObserveObjects{
		Server:  "v2",
		Kind:    fsm.ServerUser,
		Objects: []fsm.Observed{{Name: "adm", Facts: fsm.Facts{}}},
	})

	_, err := l.try("user:adm", &command.ResolveConflict{Kind: fsm.ServerUser, Name: "adm", Winner: "v2"})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("the last superuser was disabled: %v", err)
	}
}

// The differences of a server with the policy report are resolved object by object.
func TestDriftIsResolvedByObject(t *testing.T) {
	l := serverEnv(t)
	l.mustApply(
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

	l.mustApply("user:root", &command.UpdateServer{
		ID:     "v1",
		Mode:   ptr(fsm.Managed),
		Policy: ptr(fsm.ReportDrift),
	})

	l.sync("s1")
	l.mustApply("plan:sync", &command.MarkInSync{ID: "v1", Revision: sesamsync.Revision(l.view().Tables)})
	there := func(kind fsm.RemoteKind, gone string, objects ...fsm.Observed) {
		o := &command.ObserveObjects{Server: "v1", Kind: kind, Objects: objects}
		if gone != "" {
			o.Gone = []string{gone}
		}
		l.mustApply("node:m1", o)
	}

	there(
		fsm.ServerUser,
		"ru",
		fsm.Observed{Name: "op", Facts: fsm.Facts{Enabled: false, Groups: []string{"BACKUP"}}},
		fsm.Observed{Name: "bu", Facts: fsm.Facts{Enabled: true, Comment: "x", Groups: []string{"BACKUP"}}},
		fsm.Observed{Name: "fresh", Facts: fsm.Facts{Enabled: true}},
	)

	there(fsm.ServerExternal, "", fsm.Observed{
		Name:  "ops",
		Facts: fsm.Facts{Enabled: true, Groups: []string{"RESTORE"}},
	})

	there(fsm.ServerACL, "", fsm.Observed{
		Name:  "clients/web",
		Facts: fsm.Facts{Enabled: true, Rights: []string{"USER/ru"}},
	})

	there(fsm.ServerCredential, "", fsm.Observed{
		Name:  "ldap",
		Facts: fsm.Facts{Enabled: true, Directory: &fsm.Directory{Type: fsm.LDAP, URL: "ldaps://other", Rank: 2}},
	})

	note := func() {
		l.mustApply("plan:sync", &command.RecordDrift{
			ID:       "v1",
			Revision: sesamsync.Revision(l.view().Tables),
			Drift:    sesamsync.Differences(l.view(), l.server()),
		})
	}

	note()
	if got := l.conflicts(); len(got) != 7 {
		t.Fatalf("%q", got)
	}
	_, err := l.try("user:root", &command.ResolveConflict{Kind: fsm.ServerUser, Name: "ru", Winner: "v1"})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a user was removed because one server lacks them: %v", err)
	}

	late := &command.RecordDrift{
		ID:       "v1",
		Revision: sesamsync.Revision(l.view().Tables),
		Drift:    sesamsync.Differences(l.view(), l.server()),
		From:     l.server().Index,
	}

	// repair this one
	l.mustApply("user:root", &command.ResolveConflict{Kind: fsm.ServerUser, Name: "bu", Winner: fsm.OriginCluster})
	if _, err := l.try("plan:sync", late); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("an outdated plan replaced a person's decision: %v", err)
	}
	s := l.server().Sync
	if !s.NeedsComparison || len(s.Drift) != 6 {
		t.Errorf("%+v", s)
	}

	for kind, name := range map[fsm.RemoteKind]string{
		fsm.ServerUser:       "op",
		fsm.ServerExternal:   "ops",
		fsm.ServerACL:        "clients/web",
		fsm.ServerCredential: "ldap",
	} {
		l.mustApply("user:root", &command.ResolveConflict{Kind: kind, Name: name, Winner: "sesam-1"})
	}

	l.mustApply("user:root", &command.ResolveConflict{Kind: fsm.ServerUser, Name: "fresh", Winner: "sesam-1"})
	op, _ := l.view().Users.Find("op")
	fresh, known := l.view().Users.Find("fresh")
	acl, _ := l.view().ACLs.Get("clients/c1")

	cr, _ := l.view().Credentials.Get("cr1")
	if op.Enabled ||
		!slices.Equal(op.Groups, []string{"backup-users"}) ||
		!known ||
		!fresh.Enabled ||
		!slices.Equal(sesamsync.ExternalGroups(l.view().Tables)["ops"], []string{"RESTORE"}) ||
		!slices.Equal(acl.UserIDs, []string{"u-ru"}) ||
		cr.Directory.URL != "ldaps://other" ||
		string(cr.Sealed) != "sealed" {
		t.Errorf("adopted: %+v %+v %+v %+v", op, fresh, acl, cr)
	}

	if got := l.conflicts(); !slices.Equal(got, []string{"user ru exists cluster/v1"}) {
		t.Errorf("left: %q", got)
	}
	if got := l.steps(); !slices.Equal(got, []string{"change user bu comment", "create user ru"}) {
		t.Errorf("remaining steps: %q", got)
	}

	e := l.lastEvent()
	if e.Action != "sync.resolve" || e.Object.Name != "fresh" || !strings.Contains(e.Detail, "sesam-1") {
		t.Errorf("in the audit trail: %+v", e)
	}

	checkInvariants(l)
}
