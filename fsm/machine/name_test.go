package machine_test

import (
	"context"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
	"bcm/fsm/table"
)

// No new object gets a name that the command line would take for something else. Existing
// states and logs with such names stay valid.
func TestMistakableNamesAreRefused(t *testing.T) {
	env := fsmtest.Populated(t)
	for name, cmd := range map[string]fsm.Command{
		"a client":  &command.CreateClient{ID: "c9", Name: "-1"},
		"a group":   &command.CreateGroup{ID: "g9", Name: "*"},
		"a server":  &command.AddServer{ID: "v9", Name: "-"},
		"a node":    &command.JoinNode{Node: fsm.NewNode{ID: "n9", Name: "--json"}},
		"a renamed": &command.UpdateClient{ID: "c1", Name: new("-1")},
	} {
		if _, err := machine.NewEntry(context.Background(), "user:root", cmd); fsm.CodeOf(err) != fsm.Invalid {
			t.Errorf("%s: got %v, want the code %q", name, err, fsm.Invalid)
		}
	}

	old := &command.CreateClient{
		ID:         "c9",
		Name:       "-1",
		Repository: fsm.NewRepository{ID: "r9", Password: []byte("sealed")},
	}
	if _, err := env.Apply(fsm.Entry{
		Kind: machine.KindOf(old),
		By:   "user:op",
		Body: table.MustEncode(old),
	}); err != nil {
		t.Errorf("an entry of an older log: %v", err)
	}

	env.MustApply(
		"user:op",
		&command.UpdateClient{ID: "c9", Address: new("10.1.1.9")},
		&command.UpdateClient{ID: "c9", Name: new("one")},
	)

	fsmtest.CheckInvariants(env)
}

// No new object gets a name that looks like that of another one. A change may keep such a name.
func TestLookalikesAreRefused(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply(
		"user:op",
		&command.CreateClient{
			ID:         "c8",
			Name:       "WEB-1",
			Repository: fsm.NewRepository{ID: "r8", Password: []byte("sealed")},
		},
		&command.CreateClient{
			ID:         "c9",
			Name:       "J\u00fcrgen",
			Repository: fsm.NewRepository{ID: "r9", Password: []byte("sealed")},
		},
	)

	user := env.View().Users.First()
	group := env.View().Groups.First()
	for what, c := range map[string]struct {
		cmd  fsm.Command
		code fsm.Code
	}{
		"another case":           {&command.CreateClient{ID: "c7", Name: "Web-1"}, fsm.Conflict},
		"another way to store ü": {&command.CreateClient{ID: "c7", Name: "Ju\u0308rgen"}, fsm.Conflict},
		"both":                   {&command.CreateClient{ID: "c7", Name: "JU\u0308RGEN"}, fsm.Conflict},
		"to enrol a client": {
			&command.CreateToken{Enrolment: &fsm.Enrolment{New: &fsm.NewClient{Name: "web-1"}}},
			fsm.Conflict,
		},
		"a user":                  {&command.CreateUser{ID: "u7", Name: strings.ToUpper(user.Name)}, fsm.Conflict},
		"a group":                 {&command.CreateGroup{ID: "g7", Name: strings.ToUpper(group.Name)}, fsm.Conflict},
		"renamed to a lookalike":  {&command.UpdateClient{ID: "c9", Name: new("web-1")}, fsm.Conflict},
		"renamed to another case": {&command.UpdateClient{ID: "c8", Name: new("web-1")}, ""},
		"an unchanged name":       {&command.UpdateClient{ID: "c8", Name: new("WEB-1")}, ""},
		"no name":                 {&command.UpdateClient{ID: "c8"}, ""},
		"the beginning of a name": {&command.CreateClient{ID: "c7", Name: "web"}, ""},
		"a longer name":           {&command.CreateClient{ID: "c7", Name: "web-10"}, ""},
		// refused when it is applied, so that a retry gets the first result
		"an equal name": {&command.CreateClient{ID: "c7", Name: "WEB-1"}, ""},
	} {
		if err := machine.CheckLookalikeName(env.View(), c.cmd); fsm.CodeOf(err) != c.code {
			t.Errorf("%s: %v, want %q", what, err, c.code)
		}
	}
}

// A server's group with the same name as one of the cluster's is a different group.
func TestGroupNamesGiveNoRights(t *testing.T) {
	env := fsmtest.WithServer(t)
	env.Observe(fsm.ServerGroup, fsm.Observed{Name: "Operators", Facts: fsm.Facts{Enabled: true}})
	env.Observe(fsm.ServerUser, fsm.Observed{
		Name:  "lee",
		Facts: fsm.Facts{Enabled: true, Groups: []string{"Operators"}},
	})
	env.MustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: new(fsm.Managed), TakeOver: true})

	lee, ok := env.View().Users.Named("lee")
	if !ok || len(lee.Groups) > 0 {
		t.Errorf("lee is in the servers' own group Operators, and in the cluster's: %+v", lee)
	}

	for _, name := range []string{"SUPERUSER", "Admin"} {
		if err := machine.CheckNewName(&command.CreateGroup{Name: name}); fsm.CodeOf(err) != fsm.Invalid {
			t.Errorf("a group may be called %s: got %v, want the code %q", name, err, fsm.Invalid)
		}
		if err := machine.CheckNewName(&command.UpdateGroup{Name: new(name)}); fsm.CodeOf(err) != fsm.Invalid {
			t.Errorf("a group may be renamed to %s: got %v, want the code %q", name, err, fsm.Invalid)
		}
		if old := (&fsm.Group{Name: name}).ServerName(); old != "" {
			t.Errorf("group %s of an older version is %s on servers", name, old)
		}
	}
}
