package machine_test

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func TestOlderNodesGetNoRestoreWithExcludes(t *testing.T) {
	env := fsmtest.AtFormat(t, 15)
	env.MustApply("user:root", restoreWithExcludes("j", "done", "*.log"))
	env.MustApply("node:b1", &command.ReportNode{ID: "b1", Version: "test", Understands: 14})

	stored, _ := env.View().Jobs.Get("j")
	j := *stored
	j.Node = "b1"
	if slices.Contains(fsm.ReadersOfJob(env.View().Tables, &j), env.Node("b1")) {
		t.Error("a node that ignores excludes may read parts of the restore")
	}

	env.Expect("user:root", restoreWithExcludes("k", "done", "*.log"), fsm.Conflict, "update it first")
}

// Before format 7, one person could delete a backup alone, unless it was the last good one or the second in a row.
func TestReplayedDeletionsNeedFewerApprovals(t *testing.T) {
	env := fsmtest.AtFormat(t, 6)
	env.MustApply("node:b1", &command.FinishBackup{ID: "live", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Failed}})
	env.RunBackups("t1", fsm.Stats{Files: 3}, fsm.Stats{Files: 3})
	env.MustApply("user:root", &command.ChangeSettings{Approval: new(true)})
	env.MustApply("user:adm", &command.DeleteBackup{ID: "t1a", Job: "f1"})

	second := &command.DeleteBackup{ID: "t1b", Job: "f2"}
	env.Expect("user:adm", second, fsm.ApprovalRequired, "within 10m0s of another")
	env.MustApply("user:root", second)

	env.RunBackups("t3", fsm.Stats{Files: 3})
	env.Expect("user:root2", &command.DeleteBackup{ID: "t3a", Job: "f3"}, fsm.ApprovalRequired, "last good backup")
}

// The mentions of an audit row count in the digest, although its text doesn't.
func TestReplayedChangesKeepTheirMentions(t *testing.T) {
	for format, want := range map[int][2]int{9: {0, 0}, 10: {0, 1}, 13: {0, 1}, 14: {1, 1}} {
		env := fsmtest.AtFormat(t, format)
		env.MustApply("user:root", &command.PutACL{Noun: "schedules", Object: "nightly"})

		var got [2]int
		for i, cmd := range []fsm.Command{
			&command.CreateTask{
				ID:       "x",
				Name:     "x",
				Client:   "c1",
				Source:   fsm.Source{Paths: []string{"/x"}},
				Schedule: "nightly",
			},
			&command.UpdateTask{ID: "x", Name: new("y")},
		} {
			env.MustApply("user:root", cmd)
			got[i] = len(env.LastEvent().Mentions)
		}

		if got != want {
			t.Errorf("format %d: creating and renaming a task mention %v objects, want %v", format, got, want)
		}
	}
}
