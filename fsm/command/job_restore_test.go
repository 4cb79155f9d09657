package command_test

import (
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
)

// The changes of a restore are stored, with as many paths as there is room for.
func TestChangesAreKeptWithinBounds(t *testing.T) {
	env := fsmtest.Populated(t)
	long := fsm.Change{Kind: fsm.ReplacedFile, Count: 5000}
	for range 100 {
		long.Paths = append(long.Paths, strings.Repeat("x", 1000))
	}

	env.MustApply("node:b2", &command.StartJob{ID: "restore", Attempt: 1}, &command.FinishJob{
		ID:      "restore",
		Attempt: 1,
		Outcome: fsm.Outcome{
			Status:  fsm.Succeeded,
			Changes: []fsm.Change{long, {Kind: fsm.SameFile, Count: 2, Paths: []string{"/a"}}},
		},
	})

	j, _ := env.View().Jobs.Get("restore")
	switch {
	case len(j.Changes) != 2:
		t.Errorf("j.Changes = %+v, want a length of 2", j.Changes)
	case j.Changes[0].Count != 5000:
		t.Errorf("j.Changes[0].Count = %v, want 5000", j.Changes[0].Count)
	case len(j.Changes[0].Paths) != 8<<10/fsm.MaxWarningBytes:
		t.Errorf("j.Changes[0].Paths = %q, want a length of %v", j.Changes[0].Paths, 8<<10/fsm.MaxWarningBytes)
	case j.Changes[1].Count != 2:
		t.Errorf("j.Changes[1].Count = %v, want 2", j.Changes[1].Count)
	}

	if got := dispatch.Orders(env.View(), "b2"); len(got.Items) != 0 {
		t.Errorf("got %+v, want no Items", got)
	}
}
