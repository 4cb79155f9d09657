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

// conflictEnv returns a test environment with a second server, whose users op and local have other
// data.
func conflictEnv(t *testing.T) *fsmtest.Env {
	env := fsmtest.WithServer(t)
	env.MustApply("user:adm", &command.AddServer{
		ID:          "v2",
		Name:        "sesam-2",
		Address:     "https://sesam-2:11401",
		Account:     "bcm",
		Password:    []byte("sealed"),
		Fingerprint: fsmtest.Fingerprint,
	})

	env.MustApply("plan:sync", &command.AssignMonitor{ID: "v2", To: "m1"})
	env.MustApply("node:m1", &command.ObserveServer{ID: "v2", Release: "5.1"},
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
					Changed:   fsmtest.StartTime,
					ChangedBy: "ada",
				},
				{Name: "ru", Remote: "3", Facts: fsm.Facts{Enabled: true, Groups: []string{"RESTORE"}}},
			},
		})

	return env
}

// conflicts describes the conflicts, one in each text.
func conflicts(env *fsmtest.Env) []string {
	var all []string
	for _, c := range sesamsync.SyncConflicts(env.View().Tables) {
		var sides []string
		for _, s := range c.Sides {
			sides = append(sides, s.Origin)
		}
		all = append(all, string(c.Kind)+" "+c.Name+" "+strings.Join(c.Fields, "+")+" "+strings.Join(sides, "/"))
	}

	return all
}

func TestConflictsBetweenOrigins(t *testing.T) {
	env := conflictEnv(t)
	want := []string{"user local comment+groups v1/v2", "user op enabled cluster/v1"}
	if got := conflicts(env); !slices.Equal(got, want) {
		t.Fatalf("got %q, want %q", got, want)
	}

	c := sesamsync.SyncConflict(env.View().Tables, fsm.ServerUser, "local")
	switch {
	case c.Sides[1].Changed != fsmtest.StartTime:
		t.Errorf("who changed it: c.Sides[1].Changed = %v, want %v", c.Sides[1].Changed, fsmtest.StartTime)
	case c.Sides[1].ChangedBy != "ada":
		t.Errorf("who changed it: c.Sides[1].ChangedBy = %q, want ada", c.Sides[1].ChangedBy)
	case c.Sides[0].Changed != 0:
		t.Errorf("who changed it: c.Sides[0].Changed = %v, want 0", c.Sides[0].Changed)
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
		"nothing taken": {
			by:   "user:adm",
			cmd:  command.ResolveConflict{Kind: fsm.ServerUser, Name: "op"},
			want: fsm.Invalid,
		},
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
	} {
		if _, err := env.Try(b.by, &b.cmd); fsm.CodeOf(err) != b.want {
			t.Errorf("%s: got %v, want the code %q", name, err, b.want)
		}
	}

	env.MustApply("user:adm", &command.ResolveConflict{
		Kind:   fsm.ServerUser,
		Name:   "local",
		Winner: "sesam-2",
		Index:  c.Index,
	},
		&command.ResolveConflict{Kind: fsm.ServerUser, Name: "op", Winner: fsm.OriginCluster})

	u, ok := env.View().Users.Find("local")
	switch {
	case !ok:
		t.Error("taken: Users.Find(local) finds nothing")
	case u.FullName != "Loc":
		t.Errorf("taken: u.FullName = %q, want Loc", u.FullName)
	case len(u.Groups) > 0:
		t.Errorf("taken: u.Groups = %v, want none in the grid", u.Groups)
	case len(u.Accounts) != 1 || !slices.Equal(u.Accounts[0].Groups, []string{"backup-users"}):
		t.Errorf("taken: u.Accounts = %+v, want one in backup-users", u.Accounts)
	case u.Password != fsm.NoPassword:
		t.Errorf("taken: u.Password = %q, want %q", u.Password, fsm.NoPassword)
	case u.Origin != "sesam-2":
		t.Errorf("taken: u.Origin = %q, want sesam-2", u.Origin)
	}

	if got := conflicts(env); len(got) > 0 {
		t.Errorf("resolved conflicts are back: got %q, want none", got)
	}

	env.MustApply("node:m1", &command.ObserveObjects{
		Server:  "v1",
		Kind:    fsm.ServerUser,
		Objects: []fsm.Observed{{Name: "op", Remote: "5", Facts: fsm.Facts{Enabled: true, Comment: "other"}}},
	})

	if got := conflicts(env); !slices.Equal(got, []string{"user op comment+groups cluster/v1"}) {
		t.Errorf("after a change on the server: got %q, want %q", got, []string{"user op comment+groups cluster/v1"})
	}

	fsmtest.CheckInvariants(env)
}

// Resolving a conflict gives nobody more rights than the author has, and the last superuser
// stays one.
func TestConflictsRespectRanks(t *testing.T) {
	env := conflictEnv(t)
	env.MustApply("node:m1", &command.ObserveObjects{
		Server: "v2",
		Kind:   fsm.ServerUser,
		Objects: []fsm.Observed{
			{Name: "adm", Facts: fsm.Facts{Enabled: true, Groups: []string{"SUPERUSER"}}},
			{Name: "local", Facts: fsm.Facts{Enabled: true, Groups: []string{"SUPERUSER"}}},
		},
	})

	for _, name := range []string{"adm", "local"} {
		_, err := env.Try("user:adm", &command.ResolveConflict{Kind: fsm.ServerUser, Name: name, Winner: "v2"})
		if fsm.CodeOf(err) != fsm.Denied {
			t.Errorf("%s rises: got %v, want the code %q", name, err, fsm.Denied)
		}
	}

	env.MustApply("user:root", &command.ResolveConflict{Kind: fsm.ServerUser, Name: "adm", Winner: "v2"})
	env.MustApply(
		"user:root",
		&command.UpdateUser{ID: "u-root2", Enabled: new(false)},
		&command.UpdateUser{ID: "u-root", Enabled: new(false)},
	)

	env.MustApply("node:m1", &command.ObserveObjects{
		Server:  "v2",
		Kind:    fsm.ServerUser,
		Objects: []fsm.Observed{{Name: "adm", Facts: fsm.Facts{}}},
	})

	_, err := env.Try("user:adm", &command.ResolveConflict{Kind: fsm.ServerUser, Name: "adm", Winner: "v2"})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("the last superuser was disabled: got %v, want the code %q", err, fsm.Conflict)
	}
}
