package command_test

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

func keyIDs(r fsm.GossipRing) (ids []string) {
	for _, k := range r.Keys {
		ids = append(ids, k.ID)
	}
	return ids
}

func TestGossipKeyIsChangedStepByStep(t *testing.T) {
	env := fsmtest.Populated(t)
	key := func(id string) fsm.GossipKey { return fsm.GossipKey{ID: id, Sealed: []byte("sealed " + id)} }
	steps := []struct {
		by   string
		cmd  fsm.Command
		code fsm.Code // "" when it is done
		keys []string
	}{
		// the state does not have the old key yet
		{"user:root", &command.RotateGossip{Key: key("b")}, fsm.Invalid, nil},
		{"user:root", &command.RotateGossip{Key: key("a"), Old: key("a")}, fsm.Invalid, nil},
		{"plan:gossip", &command.AdvanceGossipRotation{}, fsm.Conflict, nil},
		{"user:root", &command.RotateGossip{Key: key("b"), Old: key("a")}, "", []string{"a", "b"}},
		{"user:root", &command.RotateGossip{Key: key("c")}, fsm.Conflict, []string{"a", "b"}},
		{"node:m1", &command.ReportGossipVersion{Version: 2}, fsm.Conflict, []string{"a", "b"}},
		{"node:b1", &command.ReportGossipVersion{Version: 1}, fsm.Conflict, []string{"a", "b"}},
		{"node:m1", &command.ReportGossipVersion{Version: 1}, "", []string{"a", "b"}},
		{"plan:gossip", &command.AdvanceGossipRotation{From: 1}, "", []string{"b", "a"}},
		// from an outdated leader
		{"plan:gossip", &command.AdvanceGossipRotation{From: 1}, fsm.Conflict, []string{"b", "a"}},
		{"plan:gossip", &command.AdvanceGossipRotation{From: 2}, "", []string{"b"}},
		{"plan:gossip", &command.AdvanceGossipRotation{From: 3}, fsm.Conflict, []string{"b"}},
		{"node:m1", &command.RotateGossip{Key: key("c")}, "", []string{"b", "c"}},
	}

	for i, s := range steps {
		_, err := env.Try(s.by, s.cmd)
		got := keyIDs(env.View().GossipRing())
		if fsm.CodeOf(err) != s.code || !slices.Equal(got, s.keys) {
			t.Errorf("%d, %s by %s: %v, keys %v", i, machine.KindOf(s.cmd), s.by, err, got)
		}
	}

	_, err := env.Try("user:root", &command.PutSetting{Name: fsm.GossipSetting, Value: []byte("x")})
	if fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("put as a setting: got %v, want the code %q", err, fsm.Denied)
	}
}

// A removed manager still knows the key, so the key has to be changed.
func TestGossipKeyIsDueWhenAManagerIsRemoved(t *testing.T) {
	env := fsmtest.Populated(t)
	env.Enrol("b9", "")
	env.MustApply("user:root", &command.RemoveNode{ID: "b9", Force: true})

	if r := env.View().GossipRing(); r.Due() {
		t.Error("the key is due although the agents of clients never get it")
	}

	env.Join("m9", fsm.RoleManager)
	env.MustApply("user:root", &command.RemoveNode{ID: "m9", Force: true})
	if r := env.View().GossipRing(); !r.Due() {
		t.Error("the key is not due although a removed manager has it")
	}

	env.MustApply("node:m1", &command.RotateGossip{
		Key: fsm.GossipKey{ID: "b", Sealed: []byte("x")},
		Old: fsm.GossipKey{ID: "a", Sealed: []byte("x")},
	})

	r := env.View().GossipRing()
	if r.Due() || !r.Changing() {
		t.Errorf("%+v", r)
	}
}
