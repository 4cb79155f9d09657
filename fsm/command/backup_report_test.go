package command_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

func TestCleanupFailureOutlastsItsAttempt(t *testing.T) {
	env := fsmtest.Populated(t)
	check := func(when string, want bool) {
		t.Helper()
		if task, _ := env.View().Tasks.Get("t3"); (task.CleanupFailure != nil) != want {
			t.Errorf("%s: got the failure %+v, want one: %t", when, task.CleanupFailure, want)
		}
	}

	for node, attempt := range fsmtest.SortedByKey(map[string]int32{"b1": 2, "b2": 1}) {
		_, err := env.Try("node:"+node, &command.ReportCleanup{ID: "live", Attempt: attempt, Error: "x"})
		if fsm.CodeOf(err) != fsm.Conflict {
			t.Errorf("attempt %d by %s: got %v, want a conflict", attempt, node, err)
		}
	}

	env.MustApply("plan:fail", &command.InterruptBackup{ID: "live", Attempt: 1})
	env.MustApply("plan:place", &command.AssignBackup{
		ID:       "live",
		From:     fsm.Interrupted,
		Attempt:  1,
		Node:     "b2",
		Storages: []string{"s1"},
	})

	env.MustApply("node:b2", &command.FinishBackup{
		ID:      "live",
		Attempt: 2,
		Outcome: fsm.Outcome{Status: fsm.Cancelled},
	})

	env.MustApply("node:b1", &command.ReportCleanup{ID: "live", Attempt: 1, Error: "exit status 1"})
	check("after the end of the backup", true)

	env.MustApply("node:b2", &command.ReportCleanup{ID: "live", Attempt: 2})
	check("after a success on another node", true)

	env.StartTask("next", "t3")
	success := &command.ReportCleanup{ID: "next", Attempt: 1}
	if machine.IsReported(env.View(), "b1", success) {
		t.Error("the first success after a failure would not get into the log")
	}

	env.MustApply("node:b1", success)
	check("after the next backup", false)
	fsmtest.CheckInvariants(env)
}

func TestWarningLists(t *testing.T) {
	env := fsmtest.Populated(t)
	end := func(id string, attempt int32, all *fsm.PackedWarnings) {
		env.MustApply("node:b1", &command.FinishBackup{
			ID:      id,
			Attempt: attempt,
			Outcome: fsm.Outcome{
				Status:      fsm.Warning,
				Snapshot:    "s-" + id,
				Stats:       fsm.Stats{Files: 9},
				AllWarnings: all,
			},
		})
	}

	env.MustApply("user:op", &command.CreateTask{
		ID:     "x",
		Name:   "x",
		Client: "c1",
		Source: fsm.Source{Paths: []string{"/x"}},
	})

	full := &fsm.PackedWarnings{
		Count:   7,
		Packed:  make([]byte, fsm.MaxPackedWarnings),
		Missing: 9,
		Paths:   slices.Repeat([]string{strings.Repeat("x", 1000)}, 9),
	}

	runs := fsm.MaxTotalListBytes/fsm.MaxPackedWarnings + 3
	for i := range runs {
		id := fmt.Sprintf("x%04d", i)
		env.StartTask(id, "x")
		end(id, 1, full)
	}

	lists := env.View().WarningLists
	if lists.Len() != fsm.MaxTotalListBytes/fsm.MaxPackedWarnings {
		t.Errorf("%d lists are kept", lists.Len())
	}
	if _, ok := lists.Get("x0002"); ok {
		t.Error("an old list is kept")
	}

	last, ok := lists.Get(fmt.Sprintf("x%04d", runs-1))
	switch {
	case !ok:
		t.Error("the newest run has no list")
	case last.Count != 7:
		t.Errorf("last.Count = %v, want 7", last.Count)
	case last.Missing != 9:
		t.Errorf("last.Missing = %v, want 9", last.Missing)
	case len(last.Paths) != fsm.MaxMissingPaths:
		t.Errorf("last.Paths = %q, want a length of %v", last.Paths, fsm.MaxMissingPaths)
	case len(last.Paths[0]) != fsm.MaxWarningBytes:
		t.Errorf("len(last.Paths[0]) = %v, want %v", len(last.Paths[0]), fsm.MaxWarningBytes)
	}

	env.StartTask("large", "x")
	end("large", 1, &fsm.PackedWarnings{Count: 7, Omitted: 2, Packed: make([]byte, fsm.MaxPackedWarnings+1)})
	w, ok := env.View().WarningLists.Get("large")
	switch {
	case !ok:
		t.Error("WarningLists.Get(large) finds nothing")
	case w.Count != 0:
		t.Errorf("w.Count = %v, want 0", w.Count)
	case w.Omitted != 9:
		t.Errorf("w.Omitted = %v, want 9", w.Omitted)
	case len(w.Packed) != 0:
		t.Errorf("w.Packed = %q, want none", w.Packed)
	}

	env.StartTask("whole", "x")
	end("whole", 1, nil)
	if _, ok := env.View().WarningLists.Get("whole"); ok {
		t.Error("a run without warnings has a list")
	}

	env.MustApply("user:root", &command.ChangeSettings{Bin: &fsm.BinRule{}})
	env.MustApply("user:adm", &command.DeleteBackup{ID: "large", Job: "forget-large"})
	env.MustApply("plan:place", &command.AssignJob{ID: "forget-large", From: fsm.Queued, Node: "b1"})
	env.MustApply("node:b1", &command.FinishJob{
		ID:      "forget-large",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded},
	})

	env.Now = env.Now.Add(fsm.KeepDeleted)
	env.MustApply("user:bu", &command.CreateBackup{ID: "later", Task: "t1"})

	if _, ok := env.View().WarningLists.Get("large"); ok {
		t.Error("the list of a deleted backup is kept")
	}

	fsmtest.CheckInvariants(env)
}
