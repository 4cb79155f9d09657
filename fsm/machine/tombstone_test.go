package machine_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func TestRemovedObjectsKeepTheirNames(t *testing.T) {
	env := fsmtest.Populated(t)
	removeTaskAndNode(env)
	checkTombstones(t, env)
}

func removeTaskAndNode(env *fsmtest.Env) {
	env.MustApply("user:op", &command.RemoveTask{ID: "t1"}, &command.RemoveNode{ID: "b2", Force: true})
}

func checkTombstones(t *testing.T, env *fsmtest.Env) {
	t.Helper()
	v := env.View()
	got := [2]string{fsm.NameOf(v.Tombstones, v.Tasks, "t1"), v.NodeName("b2")}
	want := [2]string{"web files", "name-b2"}
	if got != want || v.Tombstones.Len() != len(want) {
		t.Errorf("got %q of %d names, want only %q", got, v.Tombstones.Len(), want)
	}

	fsmtest.CheckInvariants(env)
}
