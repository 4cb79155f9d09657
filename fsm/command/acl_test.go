package command_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func TestBadAccessLists(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply(
		"user:root",
		&command.CreateGroup{
			ID:     "g-lists",
			Name:   "Lists",
			Rank:   50,
			Rights: []fsm.Right{fsm.GroupsWrite},
		},
		&command.CreateUser{
			ID:       "u-li",
			Name:     "li",
			Groups:   []string{"Lists"},
			Password: "hash",
		},
	)

	env.MustApply("user:adm", &command.PutACL{Noun: "clients", Object: "c1", Users: []string{"ru"}})
	for name, c := range map[string]struct {
		by   string
		cmd  fsm.Command
		want fsm.Code
	}{
		"no such kind":   {by: "user:adm", cmd: &command.PutACL{Noun: "nodes", Object: "b1"}, want: fsm.Invalid},
		"no such object": {by: "user:adm", cmd: &command.PutACL{Noun: "clients", Object: "nobody"}, want: fsm.NotFound},
		"no such user": {
			by:   "user:adm",
			cmd:  &command.PutACL{Noun: "clients", Object: "web", Users: []string{"nobody"}},
			want: fsm.Invalid,
		},
		"no such group": {
			by:   "user:adm",
			cmd:  &command.PutACL{Noun: "clients", Object: "web", Groups: []string{"nobody"}},
			want: fsm.Invalid,
		},
		"without the right": {
			by:   "user:op",
			cmd:  &command.PutACL{Noun: "clients", Object: "db", Users: []string{"op"}},
			want: fsm.Denied,
		},
		"oneself onto it": {
			by:   "user:li",
			cmd:  &command.PutACL{Noun: "clients", Object: "web", Users: []string{"li"}},
			want: fsm.Denied,
		},
		"away with it": {by: "user:li", cmd: &command.RemoveACL{Noun: "clients", Object: "web"}, want: fsm.Denied},
		"has none":     {by: "user:adm", cmd: &command.RemoveACL{Noun: "clients", Object: "db"}, want: fsm.NotFound},
		"changed since": {
			by:   "user:adm",
			cmd:  &command.PutACL{Noun: "clients", Object: "web", IfIndex: 1},
			want: fsm.Precondition,
		},
		"gone since": {
			by:   "user:adm",
			cmd:  &command.PutACL{Noun: "clients", Object: "db", IfIndex: 1},
			want: fsm.Precondition,
		},
	} {
		before := env.View().ACLs.Len()
		_, err := env.Try(c.by, c.cmd)
		if fsm.CodeOf(err) != c.want || env.View().ACLs.Len() != before {
			t.Errorf("%s: got %v, want the code %q and ACLs.Len() %v", name, err, c.want, before)
		}
	}
}

// An access list is removed with its object.
func TestAccessListsAreRemovedWithObjects(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply(
		"user:adm",
		&command.CreateClient{
			ID:         "c3",
			Name:       "new",
			Repository: fsm.NewRepository{ID: "r3", Password: []byte("sealed")},
		},
		&command.CreateTask{
			ID:     "t9",
			Name:   "new",
			Client: "new",
			Source: fsm.Source{Paths: []string{"/x"}},
		},
		&command.PutACL{Noun: "clients", Object: "new"},
		&command.PutACL{Noun: "tasks", Object: "new"},
		&command.PutACL{Noun: "repositories", Object: "new"},
		&command.RemoveTask{ID: "t9"},
		&command.RemoveClient{ID: "c3"},
	)

	if n := env.View().ACLs.Len(); n != 0 {
		t.Errorf("%d lists are left", n)
	}
}
