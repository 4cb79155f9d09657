package command_test

import (
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

// When an attempt was given up, the next one has a greater fence, and reports about the
// first one are refused.
func TestAttemptsAreFenced(t *testing.T) {
	env := fsmtest.Populated(t)
	before, _ := env.View().Backups.Get("live")
	env.MustApply("plan:fail", &command.InterruptBackup{ID: "live", Attempt: 1, Reason: "lost"})
	env.MustApply("plan:place", &command.AssignBackup{
		ID:       "live",
		From:     fsm.Interrupted,
		Attempt:  1,
		Node:     "b2",
		Storages: []string{"s1"},
	})

	b, _ := env.View().Backups.Get("live")
	switch {
	case b.Attempt != 2:
		t.Errorf("b.Attempt = %v, want 2", b.Attempt)
	case !before.Fence.Less(b.Fence):
		t.Error("before.Fence.Less(b.Fence) = false, want true")
	case b.Error != "":
		t.Errorf("b.Error = %q, want none", b.Error)
	case b.StartedAt != 0:
		t.Errorf("b.StartedAt = %v, want 0", b.StartedAt)
	}

	for _, cmd := range []fsm.Command{
		&command.FinishBackup{ID: "live", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}},
		&command.StartBackup{ID: "live", Attempt: 1}, &command.InterruptBackup{ID: "live", Attempt: 1},
	} {
		if _, err := env.Try("node:b1", cmd); fsm.CodeOf(err) != fsm.Conflict {
			t.Errorf("%s of the first attempt: got %v, want the code %q", machine.KindOf(cmd), err, fsm.Conflict)
		}
	}

	env.MustApply("system:recover", &command.PutSetting{Name: fsm.RecoveryEpoch, Value: []byte("1")})
	env.MustApply("plan:fail", &command.InterruptBackup{ID: "live", Attempt: 2, Reason: "lost"})
	env.MustApply("plan:place", &command.AssignBackup{
		ID:       "live",
		From:     fsm.Interrupted,
		Attempt:  2,
		Node:     "b1",
		Storages: []string{"s1"},
	})

	again, _ := env.View().Backups.Get("live")
	if again.Fence.Epoch != 1 || !b.Fence.Less(again.Fence) {
		t.Errorf("after a recovery: %+v", again.Fence)
	}

	fsmtest.CheckInvariants(env)
}

// A result that arrives after the node was given up counts while no other node has the run.
// A run that a user cancelled ends as cancelled.
func TestLateResults(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("plan:fail", &command.InterruptBackup{ID: "live", Attempt: 1, Reason: "lost"})
	env.MustApply("node:b1", &command.FinishBackup{
		ID:      "live",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "late", Stats: fsm.Stats{Files: 3}},
	})

	b, _ := env.View().Backups.Get("live")
	if b.Status != fsm.Succeeded || b.Snapshot != "late" {
		t.Errorf("got %+v, want Status %q and Snapshot late", b, fsm.Succeeded)
	}

	env = fsmtest.Populated(t)
	env.MustApply("user:bu", &command.CancelBackup{ID: "live"})
	env.MustApply("plan:fail", &command.InterruptBackup{ID: "live", Attempt: 1, Reason: "lost"})
	b, _ = env.View().Backups.Get("live")
	if b.Status != fsm.Cancelled || b.FinishedAt == 0 {
		t.Errorf("%+v", b.Run)
	}
}

// A long message is cut between characters.
func TestMessagesAreBounded(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("node:b1", &command.FinishBackup{
		ID:      "live",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Failed, Error: strings.Repeat("ä\xff", 5000)},
	})

	b, _ := env.View().Backups.Get("live")
	switch {
	case len(b.Error) > fsm.MaxMessage:
		t.Errorf("len(b.Error) = %v, want at most %v", len(b.Error), fsm.MaxMessage)
	case len(b.Error) < fsm.MaxMessage-4:
		t.Errorf("len(b.Error) = %v, want at least %v", len(b.Error), fsm.MaxMessage-4)
	case !strings.HasPrefix(b.Error, "ä\xffä"):
		t.Errorf("b.Error = %q, want it to begin with %q", b.Error, "ä\xffä")
	}

	fsmtest.CheckInvariants(env)
}

// Without a bin, deleting a backup creates a job that removes its snapshot. When the job has failed, the
// deletion can be repeated. After a success, there is nothing left to delete.
func TestDeleteAndForget(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("user:root", &command.ChangeSettings{Bin: &fsm.BinRule{}})
	env.MustApply("user:bu", &command.CancelJob{ID: "verify"})
	env.MustApply("node:b2", &command.FinishJob{ID: "restore", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
	remove := func(job string) error {
		_, err := env.Try("user:adm", &command.DeleteBackup{ID: "done", Job: job})
		return err
	}

	forget := func(job string, status fsm.Status) {
		t.Helper()
		env.MustApply("plan:place", &command.AssignJob{ID: job, From: fsm.Queued, Node: "b1"})
		env.MustApply(
			"node:b1",
			&command.StartJob{ID: job, Attempt: 1},
			&command.FinishJob{ID: job, Attempt: 1, Outcome: fsm.Outcome{Status: status}},
		)
	}

	if err := remove("f1"); err != nil {
		t.Fatal(err)
	}
	if _, err := env.Try("user:root", &command.CancelJob{ID: "f1"}); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a deletion was cancelled: got %v, want the code %q", err, fsm.Conflict)
	}
	if err := remove("f2"); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("deleted twice at once: got %v, want the code %q", err, fsm.Conflict)
	}

	forget("f1", fsm.Failed)
	if err := remove("f2"); err != nil {
		t.Errorf("again after a failure: %v", err)
	}

	forget("f2", fsm.Succeeded)
	b, _ := env.View().Backups.Get("done")
	if b.Status != fsm.Deleted || b.Snapshot != "" {
		t.Errorf("got %+v, want Status %q and no Snapshot", b, fsm.Deleted)
	}
	if err := remove("f3"); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("deleted a third time: got %v, want the code %q", err, fsm.Conflict)
	}

	env.Now = env.Now.Add(91 * 24 * time.Hour)
	env.MustApply("user:bu", &command.CreateBackup{ID: "new", Task: "t1"})

	for _, id := range []string{"f1", "f2", "restore"} {
		if _, ok := env.View().Jobs.Get(id); ok {
			t.Errorf("job %s is still there after three months", id)
		}
	}

	if _, ok := env.View().Backups.Get("done"); ok {
		t.Error("the row of a deleted backup is still there after three months")
	}

	fsmtest.CheckInvariants(env)
}
