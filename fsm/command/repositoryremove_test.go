package command_test

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

func moverEnv(t *testing.T) *fsmtest.Env {
	l := fsmtest.Populated(t)
	l.Upgrade()
	l.StoreMover()

	return l
}

func TestOldCopyIsDeletedOnlyWhenSafe(t *testing.T) {
	type outcome string
	const deleted, onRequest, stays outcome = "is deleted", "is deleted on request", "stays"
	intact := fsm.UsageReport{Blobs: 3}

	for name, c := range map[string]struct {
		after   func(l *fsmtest.Env) // the move from "from" to "to"
		storage string
		want    outcome
	}{
		"moved":            {func(*fsmtest.Env) {}, "from", deleted},
		"the current copy": {func(*fsmtest.Env) {}, "to", stays},
		"moving back":      {func(l *fsmtest.Env) { l.AssignMover("to", "from") }, "from", stays},
		"moved back":       {func(l *fsmtest.Env) { l.Move("to", "from") }, "to", deleted},
		"moved on":         {func(l *fsmtest.Env) { l.Move("to", "spare") }, "from", deleted},
		"no recorded move": {func(*fsmtest.Env) {}, "spare", onRequest},
		"new copy offline": {
			func(l *fsmtest.Env) { l.MustApply("node:to", &command.LeaveNode{ID: "to"}) },
			"from",
			stays,
		},
		"new copy empty": {func(l *fsmtest.Env) { l.ReportUsage("to", fsm.UsageReport{}) }, "from", stays},
		"new copy damaged": {
			func(l *fsmtest.Env) { l.ReportUsage("to", fsm.UsageReport{Blobs: 2, Lost: 1}) }, "from", stays,
		},
		"a copy is missing": {func(l *fsmtest.Env) {
			l.MustApply("user:root", &command.UpdateClient{ID: "mover", Copies: new(2)})
		}, "from", stays},
		"a copy is behind": {func(l *fsmtest.Env) {
			l.AddCopy("to", "spare", fsm.CopyReport{})
			l.BackUpMover("to")
		}, "from", stays},
		"fewer copies": {func(l *fsmtest.Env) {
			l.AddCopy("to", "spare", fsm.CopyReport{})
			l.AssignMover("to")
		}, "spare", deleted},
		"it has more than the primary": {func(l *fsmtest.Env) {
			l.AddCopy("to", "spare", fsm.CopyReport{Extra: 2})
			l.AssignMover("to")
		}, "spare", onRequest},
		"unrecorded, and assigned for a moment": {func(l *fsmtest.Env) {
			l.ReportUsage("spare", intact)
			l.AssignMover("to", "spare")
			l.AssignMover("to")
		}, "spare", onRequest},
		"a damaged copy moves on": {func(l *fsmtest.Env) {
			l.ReportUsage("to", fsm.UsageReport{Blobs: 2, Lost: 1})
			l.Move("to", "spare")
		}, "from", onRequest},
		"new storage lost": {func(l *fsmtest.Env) {
			l.MustApply("user:root", &command.RemoveNode{ID: "to", Force: true})
			l.AssignMover("spare")
			l.BackUpMover("spare")
		}, "from", stays},
		"new disk emptied": {func(l *fsmtest.Env) {
			later := l.Now.Add(time.Hour)
			l.MustApply("node:to", storageReport("to", 0, l.Now, l.Now), storageReport("to", 0, later, later))
		}, "from", stays},
		"state restored": {func(l *fsmtest.Env) { l.RestoreSnapshot() }, "from", stays},
		"state restored, and the new copy is still there": {func(l *fsmtest.Env) {
			l.RestoreSnapshot()
			l.ReportUsage("to", intact)
		}, "from", onRequest},
	} {
		t.Run(name, func(t *testing.T) {
			l := moverEnv(t)
			l.Move("from", "to")
			c.after(l)

			got := deleted
			if !l.Deletes(c.storage) {
				got = stays
				_, _ = l.Try("user:op", &command.ReleaseCopies{
					Storage:      c.storage,
					Repositories: []string{"r-mover"},
				})

				if l.Deletes(c.storage) {
					got = onRequest
				}
			}

			if got != c.want {
				t.Errorf("the copy on %q %s, want: %s", c.storage, got, c.want)
			}

			fsmtest.CheckInvariants(l)
		})
	}
}

func TestMovesDoNotBypassApprovals(t *testing.T) {
	l := moverEnv(t)
	l.MustApply("user:root", &command.ChangeSettings{Approval: new(true)})
	l.Move("from", "to")

	release := &command.ReleaseCopies{Storage: "from", Repositories: []string{"r-mover"}}
	if _, err := l.Try("user:op", release); fsm.CodeOf(err) != fsm.ApprovalRequired {
		t.Errorf("got %v, want a demand for approval", err)
	}
	if err := l.RequestApproval("reclaim", "user:op", release); err != nil {
		t.Fatal(err)
	}
	if l.Deletes("from") {
		t.Error("the old copy is deleted before the approval")
	}

	l.MustApply("user:adm", &machine.GrantApproval{ID: "reclaim"})
	if !l.Deletes("from") {
		t.Error("the old copy stays after the approval")
	}
}

func TestUsageOfStrangersIsNotRecorded(t *testing.T) {
	l := moverEnv(t)

	l.MustApply("node:spare", &command.ReportUsage{Reports: []fsm.UsageReport{
		{Repository: "no/name", Blobs: 1},
		{Repository: "deleted", Deleted: 1},
	}})

	_, err := l.Try("node:reader", &command.ReportUsage{Reports: []fsm.UsageReport{{Repository: "r-mover", Blobs: 1}}})

	rows := l.View().Usages.Len()
	if rows != 1 || fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("got %d rows and %v, want 1 row and a refusal", rows, err)
	}
}

func TestPurgedCopyIsNotCompleteAfterARestore(t *testing.T) {
	l := moverEnv(t)
	l.AddCopy("from", "to", fsm.CopyReport{})
	later := fsm.Fence{Index: l.View().Index + 1}
	l.RestoreSnapshot()

	l.ReportUsage("to", fsm.UsageReport{Purged: later})

	if r, _ := l.View().Repositories.Get("r-mover"); l.View().HasCompleteCopy(r, "to") {
		t.Error("an empty copy counts as complete")
	}
}
