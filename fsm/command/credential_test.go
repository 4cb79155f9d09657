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

func TestBadCredentials(t *testing.T) {
	env := fsmtest.WithServer(t)
	good := command.CreateCredential{
		ID:        "cr1",
		Name:      "ldap",
		Directory: fsm.Directory{Type: fsm.LDAP, URL: "ldaps://ldap:636"},
		Sealed:    []byte("sealed"),
	}

	for name, bad := range map[string]func(c *command.CreateCredential){
		"no name":             func(c *command.CreateCredential) { c.Name = "" },
		"no type":             func(c *command.CreateCredential) { c.Directory.Type = "" },
		"storage":             func(c *command.CreateCredential) { c.Directory.Type = "AWS S3" },
		"no url":              func(c *command.CreateCredential) { c.Directory.URL = "" },
		"http":                func(c *command.CreateCredential) { c.Directory.URL = "https://ldap" },
		"no host":             func(c *command.CreateCredential) { c.Directory.URL = "ldaps://" },
		"a user in the url":   func(c *command.CreateCredential) { c.Directory.URL = "ldaps://me:secret@ldap" },
		"AD without domain":   func(c *command.CreateCredential) { c.Directory.Type = fsm.ActiveDirectory },
		"a control code":      func(c *command.CreateCredential) { c.Directory.Base = "ou=\x00" },
		"too long":            func(c *command.CreateCredential) { c.Directory.Manager = strings.Repeat("x", 256) },
		"rank":                func(c *command.CreateCredential) { c.Directory.Rank = -1 },
		"no such server":      func(c *command.CreateCredential) { c.Servers = []string{"sesam-9"} },
		"a node is no server": func(c *command.CreateCredential) { c.Servers = []string{"b1"} },
	} {
		c := good
		bad(&c)
		if _, err := env.Try("user:adm", &c); fsm.CodeOf(err) != fsm.Invalid {
			t.Errorf("%s: got %v, want the code %q", name, err, fsm.Invalid)
		}
	}

	if _, err := env.Try("user:op", &good); fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("by an operator: got %v, want the code %q", err, fsm.Denied)
	}

	env.MustApply("user:adm", &good)
	_, err := env.Try("user:adm", &command.CreateCredential{ID: "cr2", Name: "ldap", Directory: good.Directory})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("the name is taken: got %v, want the code %q", err, fsm.Conflict)
	}

	_, err = env.Try("user:adm", &command.UpdateCredential{ID: "cr1", IfIndex: 1, Rank: new(1)})
	if fsm.CodeOf(err) != fsm.Precondition {
		t.Errorf("changed since it was read: got %v, want the code %q", err, fsm.Precondition)
	}
	if _, err := env.Try("user:adm", &command.UpdateCredential{ID: "none"}); fsm.CodeOf(err) != fsm.NotFound {
		t.Errorf("none: got %v, want the code %q", err, fsm.NotFound)
	}
}

// A user who chooses a directory also chooses the members of its groups, and therefore needs
// the rights of those groups.
func TestDirectoriesNeedTheRightsOfTheirGroups(t *testing.T) {
	env := fsmtest.WithServer(t)
	env.MustApply("user:adm", &command.CreateCredential{
		ID:        "cr1",
		Name:      "ldap",
		Directory: fsm.Directory{Type: fsm.LDAP, URL: "ldaps://ldap"},
	})

	env.MustApply("user:root", &command.UpdateGroup{ID: fsm.SuperusersID, External: &[]string{"domain admins"}})
	for name, cmd := range map[string]fsm.Command{
		"give superusers to a group of one's own": &command.UpdateGroup{
			ID:       fsm.SuperusersID,
			External: &[]string{"mine"},
		},
		"another directory": &command.UpdateCredential{ID: "cr1", URL: new("ldaps://mine")},
		"one more": &command.CreateCredential{
			ID:        "cr2",
			Name:      "mine",
			Directory: fsm.Directory{Type: fsm.LDAP, URL: "ldaps://mine"},
		},
		"remove it": &command.RemoveCredential{ID: "cr1"},
	} {
		if _, err := env.Try("user:adm", cmd); fsm.CodeOf(err) != fsm.Denied {
			t.Errorf("%s: got %v, want the code %q", name, err, fsm.Denied)
		}
	}
}

func TestBadExternalGroups(t *testing.T) {
	env := fsmtest.WithServer(t)
	many := make([]string, fsm.MaxExternalGroups+1)
	for i := range many {
		many[i] = strings.Repeat("x", i+1)
	}

	for name, c := range map[string]struct {
		cmd  fsm.Command
		want fsm.Code
	}{
		"empty": {cmd: &command.UpdateGroup{ID: "operators", External: &[]string{""}}, want: fsm.Invalid},
		"a space at the end": {
			cmd:  &command.UpdateGroup{ID: "operators", External: &[]string{"x "}},
			want: fsm.Invalid,
		},
		"a control code": {
			cmd:  &command.UpdateGroup{ID: "operators", External: &[]string{"x\ny"}},
			want: fsm.Invalid,
		},
		"too long": {
			cmd:  &command.CreateGroup{ID: "g9", Name: "g9", External: []string{strings.Repeat("x", 513)}},
			want: fsm.Invalid,
		},
		"too many":           {cmd: &command.UpdateGroup{ID: "operators", External: &many}, want: fsm.Invalid},
		"only for providers": {cmd: &command.UpdateGroup{ID: "auditors", External: &[]string{"x"}}},
		"rank of predefined": {
			cmd:  &command.UpdateGroup{ID: "operators", Rank: new(1), External: &[]string{"x"}},
			want: fsm.Conflict,
		},
		"nothing at all":      {cmd: &command.UpdateGroup{ID: "operators"}, want: fsm.Conflict},
		"remove a predefined": {cmd: &command.RemoveGroup{ID: "operators"}, want: fsm.Conflict},
	} {
		if _, err := env.Try("user:root", c.cmd); fsm.CodeOf(err) != c.want {
			t.Errorf("%s: got %v, want the code %q", name, err, c.want)
		}
	}
}

// The secret of a credential cannot be read back from a server, so each server gets each
// version of it once.
func TestSecretsAreSentOnce(t *testing.T) {
	env := fsmtest.WithServer(t)
	env.PairOp()
	env.MustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: new(fsm.Managed)})
	env.Sync("s1")
	env.MustApply("user:adm", &command.CreateCredential{
		ID:        "cr1",
		Name:      "ldap",
		Directory: fsm.Directory{Type: fsm.LDAP, URL: "ldaps://ldap"},
		Sealed:    []byte("one"),
	})

	if got := env.Steps(); len(got) > 0 {
		t.Fatalf("steps for a credential without servers: got %v, want none", got)
	}

	env.MustApply("user:adm", &command.UpdateCredential{ID: "cr1", Servers: &[]string{"v1"}})
	steps := sesamsync.Differences(env.View(), env.Server())
	switch {
	case len(steps) != 1:
		t.Fatalf("steps = %+v, want a length of 1", steps)
	case steps[0].Place() != "credential/cr1":
		t.Fatalf("steps[0].Place() = %q, want credential/cr1", steps[0].Place())
	case string(steps[0].Sealed) != "one":
		t.Fatalf("steps[0].Sealed = %q, want one", string(steps[0].Sealed))
	case !slices.Contains(steps[0].Fields, "secret"):
		t.Fatalf("steps[0].Fields = %q, want it to contain secret", steps[0].Fields)
	}

	env.Sync("s2")
	row, _ := env.View().Credentials.Get("cr1")
	got := env.Steps()
	if len(got) > 0 || row.SecretPending(env.Server()) {
		t.Fatalf("steps after the credential was sent: %v", got)
	}
	if j, _ := env.View().Jobs.Get("s2"); len(j.Steps[0].Sealed) > 0 {
		t.Error("the secret stays in the order that has ended")
	}

	env.MustApply("user:adm", &command.UpdateCredential{ID: "cr1", Sealed: []byte("two")})
	if got := env.Steps(); !slices.Equal(got, []string{"change credential ldap secret"}) {
		t.Fatalf("steps for a new secret: got %v, want %q", got, []string{"change credential ldap secret"})
	}

	env.MustApply("plan:sync", &command.CreateSync{
		ID:       "s3",
		Server:   "v1",
		Revision: sesamsync.Revision(env.View().Tables),
		Steps:    sesamsync.Differences(env.View(), env.Server()),
	})

	env.MustApply("plan:sync", &command.AssignJob{ID: "s3", From: fsm.Queued, Node: "m1"})
	env.MustApply("user:adm", &command.UpdateCredential{ID: "cr1", Sealed: []byte("three")}) // while it is on its way
	env.MustApply("node:m1", &command.FinishJob{ID: "s3", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})

	if got := env.Steps(); !slices.Equal(got, []string{"change credential ldap secret"}) {
		t.Fatalf("steps for a newer secret: got %v, want %q", got, []string{"change credential ldap secret"})
	}

	env.Sync("s4")
	env.MustApply("node:m1", &command.ObserveObjects{Server: "v1", Kind: fsm.ServerCredential, Gone: []string{"ldap"}})
	steps = sesamsync.Differences(env.View(), env.Server())
	switch {
	case len(steps) != 1:
		t.Fatalf("after the server lost it: steps = %+v, want a length of 1", steps)
	case steps[0].Do != fsm.CreateStep:
		t.Fatalf("after the server lost it: steps[0].Do = %q, want %q", steps[0].Do, fsm.CreateStep)
	case string(steps[0].Sealed) != "three":
		t.Fatalf("after the server lost it: steps[0].Sealed = %q, want three", string(steps[0].Sealed))
	}

	env.Sync("s5")
	env.MustApply("plan:sync", &command.MarkInSync{ID: "v1", Revision: sesamsync.Revision(env.View().Tables)})
	env.MustApply("node:m1", &command.ObserveObjects{
		Server: "v1",
		Kind:   fsm.ServerCredential,
		Objects: []fsm.Observed{
			{Name: "theirs", Remote: "9", Facts: fsm.Facts{Enabled: true, Directory: &fsm.Directory{Type: fsm.LDAP}}},
		},
	})

	env.MustApply("user:adm", &command.UpdateCredential{ID: "cr1", Servers: &[]string{}})
	if got := env.Steps(); !slices.Equal(got, []string{"remove credential ldap"}) {
		t.Errorf("steps for an unwanted credential beside one of the server's own: %v", got)
	}

	env.MustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: new(fsm.Standalone)})
	if len(env.Server().SecretVersions) > 0 {
		t.Error("the secrets of a standalone server are still recorded")
	}

	fsmtest.CheckInvariants(env)
}

// An external group can give rights in the grid, so only a person makes it one of the cluster's.
func TestExternalGroupsStayWithTheirServer(t *testing.T) {
	env := fsmtest.WithServer(t)
	observe := func(name, group string) {
		facts := fsm.Facts{Enabled: true, Groups: []string{group}}
		env.Observe(fsm.ServerExternal, fsm.Observed{Name: name, Remote: name, Facts: facts})
	}

	observe("ops", "OPERATOR")
	observe("root", "SUPERUSER")
	env.MustApply("user:adm", &command.UpdateServer{
		ID:       "v1",
		Mode:     new(fsm.Managed),
		Policy:   new(fsm.AdoptDrift),
		TakeOver: true,
	})

	env.MustApply("node:m1", &command.ObserveServer{ID: "v1"})
	env.Sync("s1")
	observe("new", "RESTORE")
	env.MustApply("plan:sync", &command.AdoptDrift{ID: "v1", Revision: sesamsync.Revision(env.View().Tables)})

	if got := sesamsync.ExternalGroups(env.View().Tables); len(got) > 0 {
		t.Errorf("got the external groups %v from a server, want none", got)
	}

	for _, step := range sesamsync.Differences(env.View(), env.Server()) {
		if step.Kind == fsm.ServerExternal {
			t.Errorf("got the step %+v, want the server to keep its external groups", step)
		}
	}
}
