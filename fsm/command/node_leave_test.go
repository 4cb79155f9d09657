package command_test

import (
	"testing"
	"time"

	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func TestNodeIsSeenWhenItSignsOff(t *testing.T) {
	env := fsmtest.Populated(t)
	env.Now = env.Now.Add(6 * time.Minute)
	env.MustApply("node:b1", &command.LeaveNode{ID: "b1"})

	if n := env.Node("b1"); n.LastSeen != n.UpdatedAt {
		t.Errorf("it left at %v, but was last seen at %v", n.UpdatedAt, n.LastSeen)
	}
}
