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
	env := fsmtest.Populated(t)
	env.StoreMover()

	return env
}

func TestOldCopyIsDeletedOnlyWhenSafe(t *testing.T) {
	type outcome string
	const deleted, onRequest, stays outcome = "is deleted", "is deleted on request", "stays"
	intact := fsm.UsageReport{Blobs: 3}

	for name, c := range map[string]struct {
		after   func(env *fsmtest.Env) // the move from "from" to "to"
		storage string
		want    outcome
	}{
		"moved":            {func(*fsmtest.Env) {}, "from", deleted},
		"the current copy": {func(*fsmtest.Env) {}, "to", stays},
		"moving back":      {func(env *fsmtest.Env) { env.AssignMover("to", "from") }, "from", stays},
		"moved back":       {func(env *fsmtest.Env) { env.Move("to", "from") }, "to", deleted},
		"moved on":         {func(env *fsmtest.Env) { env.Move("to", "spare") }, "from", deleted},
		"no recorded move": {func(*fsmtest.Env) {}, "spare", stays},
		"no recorded move, and merged": {func(env *fsmtest.Env) {
			env.ReportUsage("spare", intact)
			env.Merge("spare", "to")
		}, "spare", onRequest},
		"new copy offline": {
			func(env *fsmtest.Env) { env.MustApply("node:to", &command.LeaveNode{ID: "to"}) },
			"from",
			stays,
		},
		"new copy empty": {func(env *fsmtest.Env) { env.ReportUsage("to", fsm.UsageReport{}) }, "from", stays},
		"new copy damaged": {
			func(env *fsmtest.Env) { env.ReportUsage("to", fsm.UsageReport{Blobs: 2, Lost: 1}) }, "from", stays,
		},
		"a copy is missing": {func(env *fsmtest.Env) {
			env.MustApply("user:root", &command.UpdateClient{ID: "mover", Copies: new(2)})
		}, "from", stays},
		"a copy is behind": {func(env *fsmtest.Env) {
			env.AddCopy("to", "spare", fsm.CopyReport{})
			env.BackUpMover("to")
		}, "from", stays},
		"fewer copies": {func(env *fsmtest.Env) {
			env.AddCopy("to", "spare", fsm.CopyReport{})
			env.AssignMover("to")
		}, "spare", deleted},
		"it has more than the primary": {func(env *fsmtest.Env) {
			env.AddCopy("to", "spare", fsm.CopyReport{Extra: 2})
			env.AssignMover("to")
		}, "spare", onRequest},
		"unrecorded, and assigned for a moment": {func(env *fsmtest.Env) {
			env.ReportUsage("spare", intact)
			env.Merge("spare", "to")
			env.AssignMover("to", "spare")
			env.AssignMover("to")
		}, "spare", onRequest},
		"a damaged copy moves on": {func(env *fsmtest.Env) {
			env.ReportUsage("to", fsm.UsageReport{Blobs: 2, Lost: 1})
			env.Move("to", "spare")
		}, "from", onRequest},
		"new storage lost": {func(env *fsmtest.Env) {
			env.MustApply("user:root", &command.RemoveNode{ID: "to", Force: true})
			env.AssignMover("spare")
			env.BackUpMover("spare")
		}, "from", stays},
		"new disk emptied": {func(env *fsmtest.Env) {
			later := env.Now.Add(time.Hour)
			env.MustApply("node:to", storageReport("to", 0, env.Now, env.Now), storageReport("to", 0, later, later))
		}, "from", stays},
		"state restored": {func(env *fsmtest.Env) { env.RestoreSnapshot() }, "from", stays},
		"state restored, and the new copy is still there": {func(env *fsmtest.Env) {
			env.RestoreSnapshot()
			env.ReportUsage("to", intact)
		}, "from", stays},
		"state restored, and the old copy is merged": {func(env *fsmtest.Env) {
			env.RestoreSnapshot()
			env.Merge("from", "to")
		}, "from", onRequest},
	} {
		t.Run(name, func(t *testing.T) {
			env := moverEnv(t)
			env.Move("from", "to")
			c.after(env)

			got := deleted
			if !env.Deletes(c.storage) {
				got = stays
				_, _ = env.Try("user:op", &command.ReclaimCopies{
					Storage:      c.storage,
					Repositories: []string{"r-mover"},
				})

				if env.Deletes(c.storage) {
					got = onRequest
				}
			}

			if got != c.want {
				t.Errorf("the copy on %q %s, want: %s", c.storage, got, c.want)
			}

			fsmtest.CheckInvariants(env)
		})
	}
}

func TestMovesDoNotBypassApprovals(t *testing.T) {
	env := moverEnv(t)
	env.MustApply("user:root", &command.ChangeSettings{Approval: new(true)})
	env.Move("from", "to")

	reclaim := &command.ReclaimCopies{Storage: "from", Repositories: []string{"r-mover"}}
	if _, err := env.Try("user:op", reclaim); fsm.CodeOf(err) != fsm.ApprovalRequired {
		t.Errorf("got %v, want a demand for approval", err)
	}
	if err := env.RequestApproval("reclaim", "user:op", reclaim); err != nil {
		t.Fatal(err)
	}
	if env.Deletes("from") {
		t.Error("the old copy is deleted before the approval")
	}

	env.MustApply("user:adm", &machine.GrantApproval{ID: "reclaim"})
	if !env.Deletes("from") {
		t.Error("the old copy stays after the approval")
	}
}

func TestUsageOfStrangersIsNotRecorded(t *testing.T) {
	env := moverEnv(t)

	env.MustApply("node:spare", &command.ReportUsage{Reports: []fsm.UsageReport{
		{Repository: "no/name", Blobs: 1},
		{Repository: "deleted", Deleted: 1},
	}})

	_, err := env.Try("node:reader", &command.ReportUsage{
		Reports: []fsm.UsageReport{{Repository: "r-mover", Blobs: 1}},
	})

	rows := env.View().Usages.Len()
	if rows != 1 || fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("got %d rows and %v, want 1 row and a refusal", rows, err)
	}
}

func TestPurgedCopyIsNotCompleteAfterARestore(t *testing.T) {
	env := moverEnv(t)
	env.AddCopy("from", "to", fsm.CopyReport{})
	later := fsm.Fence{Index: env.View().Index + 1}
	env.RestoreSnapshot()

	env.ReportUsage("to", fsm.UsageReport{Purged: later})

	if r, _ := env.View().Repositories.Get("r-mover"); env.View().HasCompleteCopy(r, "to") {
		t.Error("an empty copy counts as complete")
	}
}
