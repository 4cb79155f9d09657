package command_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/table"
)

// A task may run while a request changes a thousand others before it.
func TestOnlyAnEditOutdatesAChangeOfATask(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("user:op", &command.UpdateTask{ID: "t1", Name: new("first")})
	read, _ := env.View().Tasks.Get("t1")

	env.MustApply("plan:schedule", &command.MissSlots{Task: "t1", Slots: []table.Time{env.Now}})
	if ran, _ := env.View().Tasks.Get("t1"); ran.Index == read.Index {
		t.Fatal("the slot has not changed the row of its task")
	}

	change := &command.UpdateTask{ID: "t1", IfIndex: read.Index, Name: new("second")}
	env.Expect("user:op", change, "", "")
	env.Expect("user:op", change, fsm.Precondition, "has changed")
}
