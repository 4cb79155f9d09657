package command_test

import (
	"slices"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

var (
	undeleteOld = &command.UndeleteBackups{IDs: []string{"old"}}
	emptyOld    = &command.EmptyBin{IDs: []string{"old"}}
)

func withOldInBin(t *testing.T) *fsmtest.Env {
	env := withSizedTask(t)
	env.FinishLacking("old", "sized", "/b")
	env.FinishLacking("new", "sized")
	env.MustApply("user:root", &command.DeleteBackup{ID: "old", Job: "forget-old"})

	return env
}

func TestUndeletedBackupIsAsBefore(t *testing.T) {
	env := withOldInBin(t)
	env.Expect("user:root", &command.DeleteBackup{ID: "old", Job: "again"}, fsm.Conflict, "deleted already")
	env.Expect("user:root", &command.UndeleteBackups{IDs: []string{"old", "new"}}, fsm.Conflict, "is not deleted")
	env.MustApply("user:root", undeleteOld)

	b := env.Backup("old")
	if b.Status != fsm.Warning || b.Snapshot != "snap-old" || b.Omissions.String() != "/b" {
		t.Errorf("got %+v", b)
	}
	if n := env.View().Jobs.Count("backup", "old"); n != 0 {
		t.Errorf("got %d jobs that remove its snapshot", n)
	}

	fsmtest.CheckInvariants(env)
}

func TestBackupStaysInTheBinForItsTime(t *testing.T) {
	env := withOldInBin(t)
	env.MustApply("user:root", &command.ChangeSettings{Bin: &fsm.BinRule{}})

	env.Now = env.Now.Add(fsm.NewGridBinTime - time.Hour)
	env.Expect("plan:bin", emptyOld, fsm.Conflict, "stays in the bin")

	env.Now = env.Now.Add(time.Hour)
	env.MustApply("plan:bin", emptyOld)
	env.Expect("user:root", undeleteOld, fsm.Conflict, "deleted for good")

	env.MustApply("user:root", &command.DeleteBackup{ID: "new", Job: "forget-new"})
	jobs := slices.Collect(env.View().Jobs.By("backup", "old"))
	if len(jobs) != 1 || !slices.Equal(jobs[0].MoreBackups, []string{"new"}) {
		t.Errorf("got %+v, want one job that removes both snapshots", jobs)
	}
}

func TestEmptyingTheBinIsGuardedLikeADeletion(t *testing.T) {
	env := withOldInBin(t)
	env.Expect("user:bu", emptyOld, fsm.Denied, "backups:delete")

	env.MustApply("user:root", &command.ChangeSettings{Approval: new(true)})
	env.Expect("user:root", emptyOld, fsm.ApprovalRequired, "for good")
	shorten := &command.ChangeSettings{Bin: &fsm.BinRule{Keep: time.Hour}}
	env.Expect("user:root", shorten, fsm.ApprovalRequired, "shortens")
	env.MustApply("user:root", undeleteOld)
}

func TestRemovalOfATaskOpensNoBackups(t *testing.T) {
	env := withOldInBin(t)
	env.MustApply("user:root", &command.PutACL{Noun: "tasks", Object: "sized", Users: []string{"root"}})

	emptyAll := &command.EmptyBin{IDs: []string{"old", "new"}}
	for _, next := range []fsm.Command{&command.DeleteBackup{ID: "new"}, emptyAll} {
		env.Expect("user:root", &command.RemoveTask{ID: "sized"}, fsm.Conflict, "access list")
		env.MustApply("user:root", next)
	}

	env.MustApply("user:root", &command.RemoveTask{ID: "sized"})
}

func TestRemovalOfAClientOpensNoBackups(t *testing.T) {
	env := withOldInBin(t)
	env.StoreMover()
	for b := range env.View().BackupsIn("r-mover") {
		env.MustApply("user:root", &command.DeleteBackup{ID: b.ID})
	}

	env.MustApply("user:root", &command.PutACL{Noun: "clients", Object: "mover", Users: []string{"root"}},
		&command.RemoveClient{ID: "mover"})
	env.Expect("user:op", &command.CreateJob{ID: "read", Kind: fsm.VerifyJob, Repository: "r-mover"},
		fsm.Denied, "access list")
}
