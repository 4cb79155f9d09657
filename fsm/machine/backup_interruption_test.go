package machine

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

func init() {
	addGoldenStep("interruption", func(l *testEnv) {
		l.enrol("laptop", "")
		l.mustApply("user:bu", &command.CreateBackup{ID: "asleep", Task: "t-laptop"})
		l.mustApply("plan:place", &command.AssignBackup{ID: "asleep", From: fsm.Queued, Node: "laptop"})
		l.mustApply("node:laptop",
			&command.ReportCleanup{ID: "asleep", Attempt: 1, Error: "exit status 1"},
			&command.InterruptBackup{ID: "asleep", Attempt: 1, Reason: fsm.AgentStopped})
	})
}

func TestCleanupFailureOutlastsItsAttempt(t *testing.T) {
	l := populatedEnv(t)
	l.upgrade()
	check := func(when string, want bool) {
		t.Helper()
		if task, _ := l.view().Tasks.Get("t3"); (task.CleanupFailure != nil) != want {
			t.Errorf("%s: got the failure %+v, want one: %t", when, task.CleanupFailure, want)
		}
	}

	for node, attempt := range sortedByKey(map[string]int32{"b1": 2, "b2": 1}) {
		_, err := l.try("node:"+node, &command.ReportCleanup{ID: "live", Attempt: attempt, Error: "x"})
		if fsm.CodeOf(err) != fsm.Conflict {
			t.Errorf("attempt %d by %s: got %v, want a conflict", attempt, node, err)
		}
	}

	l.mustApply("plan:fail", &command.InterruptBackup{ID: "live", Attempt: 1})
	l.mustApply("plan:place", &command.AssignBackup{
		ID:       "live",
		From:     fsm.Interrupted,
		Attempt:  1,
		Node:     "b2",
		Storages: []string{"s1"},
	})

	l.mustApply("node:b2", &command.FinishBackup{
		ID:      "live",
		Attempt: 2,
		Outcome: fsm.Outcome{Status: fsm.Cancelled},
	})

	l.mustApply("node:b1", &command.ReportCleanup{ID: "live", Attempt: 1, Error: "exit status 1"})
	check("after the end of the backup", true)

	l.mustApply("node:b2", &command.ReportCleanup{ID: "live", Attempt: 2})
	check("after a success on another node", true)

	l.run("next", "t3")
	success := &command.ReportCleanup{ID: "next", Attempt: 1}
	if IsReported(l.view(), "b1", success) {
		t.Error("the first success after a failure would not get into the log")
	}

	l.mustApply("node:b1", success)
	check("after the next backup", false)
	checkInvariants(l)
}
