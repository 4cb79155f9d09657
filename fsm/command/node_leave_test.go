package command_test

import (
	"testing"
	"time"

	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func TestNodeIsSeenWhenItSignsOff(t *testing.T) {
	for _, upgraded := range []bool{false, true} {
		env := fsmtest.Populated(t)
		if upgraded {
			env.Upgrade()
		}

		env.Now = env.Now.Add(6 * time.Minute)
		env.MustApply("node:b1", &command.LeaveNode{ID: "b1"})

		if n, _ := env.State.Now().Nodes.Get("b1"); (n.LastSeen == n.UpdatedAt) != upgraded {
			t.Errorf("upgraded %v: it left at %v, and was last seen at %v", upgraded, n.UpdatedAt, n.LastSeen)
		}
	}
}
