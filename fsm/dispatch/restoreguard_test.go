package dispatch_test

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
)

func TestPreviousReleaseGetsNoRestore(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("user:op", &command.CreateJob{
		ID:      "earlier",
		Kind:    fsm.RestoreJob,
		Backup:  "done",
		Node:    "b1",
		Restore: fsm.Restore{Target: "/srv/new"},
	})
	env.MustApply("plan:place", &command.AssignJob{ID: "earlier", From: fsm.Queued, Node: "b1"})

	for _, understands := range []int{fsm.Version, fsm.Previous} {
		env.MustApply("node:b1", &command.ReportNode{ID: "b1", Version: "test", Understands: understands})
		v := env.View()
		j, _ := v.Jobs.Get("earlier")
		n, _ := v.Nodes.Get("b1")
		reader := dispatch.ReaderOrder(v, &fsm.Division{Meta: j.Meta}, &fsm.Reader{Node: "b1"})

		for what, got := range map[string]bool{
			"may be a reader":      slices.Contains(fsm.ReadersOfJob(v.Tables, j), n),
			"gets the restore":     dispatch.JobOrder(v, j).Restore != nil,
			"gets it for its part": reader.Restore != nil,
		} {
			if want := understands == fsm.Version; got != want {
				t.Errorf("a node with format %d %s: got %v, want %v", understands, what, got, want)
			}
		}
	}
}
