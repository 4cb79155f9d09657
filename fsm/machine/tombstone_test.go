package machine_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func TestRemovedObjectsKeepTheirNames(t *testing.T) {
	remove := func(env *fsmtest.Env) {
		env.MustApply("user:op", &command.RemoveTask{ID: "t1"}, &command.RemoveNode{ID: "b2", Force: true})
	}

	for name, steps := range map[string][]func(*fsmtest.Env){
		"before the upgrade": {remove, (*fsmtest.Env).Upgrade},
		"after the upgrade":  {(*fsmtest.Env).Upgrade, remove},
	} {
		env := fsmtest.Populated(t)
		for _, step := range steps {
			step(env)
		}

		v := env.View()
		got := [2]string{fsm.NameOf(v.Tombstones, v.Tasks, "t1"), v.NodeName("b2")}
		want := [2]string{"web files", "name-b2"}
		if got != want || v.Tombstones.Len() != len(want) {
			t.Errorf("%s: got %q of %d names, want only %q", name, got, v.Tombstones.Len(), want)
		}

		fsmtest.CheckInvariants(env)
	}
}
