package sesamsync_test

import (
	"reflect"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
	"bcm/fsm/sesamsync"
)

// Cached differences are always equal to newly computed ones, in the newest view and in
// older ones, whatever changes: what is wanted, what the server has, the server itself, or
// the whole state.
func TestDifferencesAreCached(t *testing.T) {
	env := fsmtest.WithServer(t)
	managed := fsm.Managed
	env.MustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: &managed})
	changes := []struct {
		by     string
		cmd    fsm.Command
		worked bool // the differences have to be computed again
	}{
		{by: "user:op", cmd: &command.UpdateClient{ID: "c1", Address: new("10.1.1.2")}, worked: false},
		{by: "user:root", cmd: &command.UpdateUser{ID: "u-ru", Enabled: new(false)}, worked: true},
		{
			by: "node:m1",
			cmd: &command.ObserveObjects{
				Server:  "v1",
				Kind:    fsm.ServerUser,
				Objects: []fsm.Observed{{Name: "bu", Facts: fsm.Facts{Enabled: true}}},
			},
			worked: true,
		},
		{by: "user:root", cmd: &command.CreateGroup{ID: "g-new", Name: "New"}, worked: true},
		{
			by:     "node:m1",
			cmd:    &command.ObserveObjects{Server: "v1", Kind: fsm.ServerUser, Gone: []string{"local"}},
			worked: true,
		},
		{by: "user:adm", cmd: &command.PutACL{Noun: "clients", Object: "web", Users: []string{"ru"}}, worked: true},
		{by: "user:adm", cmd: &command.UpdateClient{ID: "c1", Name: new("other")}, worked: true},
		{by: "user:adm", cmd: &command.UpdateClient{ID: "c1", Name: new("web")}, worked: true},
		{
			by:     "user:root",
			cmd:    &command.UpdateUser{ID: "u-op", Password: new("hash"), Secret: []byte("sealed")},
			worked: true,
		},
		{
			by:     "node:m1",
			cmd:    &command.ObserveServer{ID: "v1", MissingCapabilities: map[string]string{fsm.CanGroups: "too old"}},
			worked: true,
		},
	}

	first := func(steps []fsm.Step) *fsm.Step { return &steps[0] }
	for _, c := range changes {
		before := env.View()
		was := sesamsync.Differences(before, env.Server())
		env.MustApply(c.by, c.cmd)
		is := sesamsync.Differences(env.View(), env.Server())
		if (first(was) == first(is)) == c.worked {
			t.Errorf("after %s: computed again %t", machine.KindOf(c.cmd), first(was) != first(is))
		}

		old, _ := before.Servers.Get("v1")
		for _, v := range []*fsm.View{env.View(), before} {
			s := env.Server()
			if v == before {
				s = old
			}
			if got := sesamsync.Differences(v, s); !reflect.DeepEqual(got, sesamsync.Compare(v.Tables, s)) {
				t.Fatalf("after %s: got %+v, want %+v", machine.KindOf(c.cmd), got, sesamsync.Compare(v.Tables, s))
			}
		}
	}

	a, b := sesamsync.Differences(env.View(), env.Server()), sesamsync.Differences(env.View(), env.Server())
	if first(a) != first(b) {
		t.Error("the differences were computed twice without a change")
	}
}

func TestDeliveredPasswordKeepsTheCacheOfOtherServers(t *testing.T) {
	env := fsmtest.WithTwoServers(t)
	env.MustApply("user:root", &command.UpdateServer{ID: "v1", Mode: new(fsm.Managed)},
		&command.CreateUser{
			ID:       "ada",
			Name:     "ada",
			Groups:   []string{fsm.RestoreUsers},
			Password: "hash",
			Secret:   []byte("sealed"),
		})

	other, _ := env.View().Servers.Get("v2")
	before := sesamsync.Differences(env.View(), other)
	env.Sync("first")
	if &before[0] != &sesamsync.Differences(env.View(), other)[0] {
		t.Error("the differences were computed again")
	}

	env.Now = env.Now.Add(fsm.KeepPasswords)
	env.MustApply("plan:sync", &command.ExpirePassword{ID: "ada"})
	if reflect.DeepEqual(before, sesamsync.Differences(env.View(), other)) {
		t.Error("the differences still have the expired password")
	}
}
