package machine

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

func TestRemovedObjectsKeepTheirNames(t *testing.T) {
	remove := func(l *testEnv) {
		l.mustApply("user:op", &command.RemoveTask{ID: "t1"}, &command.RemoveNode{ID: "b2", Force: true})
	}

	for name, steps := range map[string][]func(*testEnv){
		"before the upgrade": {remove, (*testEnv).upgrade},
		"after the upgrade":  {(*testEnv).upgrade, remove},
	} {
		l := populatedEnv(t)
		for _, step := range steps {
			step(l)
		}

		v := l.view()
		got := [2]string{fsm.NameOf(v.Tombstones, v.Tasks, "t1"), v.NodeName("b2")}
		want := [2]string{"web files", "name-b2"}
		if got != want || v.Tombstones.Len() != len(want) {
			t.Errorf("%s: got %q of %d names, want only %q", name, got, v.Tombstones.Len(), want)
		}

		checkInvariants(l)
	}
}
