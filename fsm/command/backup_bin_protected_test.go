package command_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// undo applies commands, and restores the state from before them.
func undo(env *fsmtest.Env, cmds ...fsm.Command) {
	pieces, sum := fsmtest.SnapshotPieces(env.T, env.View(), 1<<20)
	env.MustApply("user:root", cmds...)
	env.Stage("before", pieces)
	env.MustApply("system:restore", &command.ReplaceState{Upload: "before", Sum: sum})
}

func TestRestoreKeepsUndeletions(t *testing.T) {
	env := withOldInBin(t)
	undo(env, undeleteOld, &command.DeleteBackup{ID: "old"})
	if env.Backup("old").Bin == nil {
		t.Error("a backup that was deleted again has left the bin")
	}

	undo(env, undeleteOld, &command.DeleteBackup{ID: "new"}, &command.UndeleteBackups{IDs: []string{"new"}})
	for _, id := range []string{"old", "new"} {
		b := env.Backup(id)
		if !b.IsStored() || b.Bin != nil || b.SparedUntil(env.Now) == 0 {
			t.Errorf("got %+v, want an undeleted backup that the retention spares", b)
		}
	}
}

// withProtectedInBin returns a state of version 14, whose restore has put the protected backup "old" into the bin.
func withProtectedInBin(t *testing.T, pinned bool) *fsmtest.Env {
	env := fsmtest.Populated(t)
	for m := range env.View().Nodes.By("role", fsm.RoleManager) {
		env.MustApply("node:"+m.ID, &command.ReportNode{ID: m.ID, Version: "test", Understands: fsm.Version})
	}

	env.MustApply("plan:members", &fsm.RaiseVersion{To: 14})
	env.AddKeyedClient()
	env.StartKeyed("old")
	env.FinishKeyed("old", true)
	env.MustApply("user:root", &command.DeleteBackup{ID: "old"})

	protect := &command.ProtectBackup{ID: "old", Pinned: &pinned}
	if !pinned {
		protect.Hold = &fsm.Hold{Until: env.Now.Add(100 * fsm.Day), Reason: "lawsuit"}
	}
	if undo(env, undeleteOld, protect); env.Backup("old").Bin == nil {
		t.Fatal("the meaning of a released command has changed")
	}

	return env
}

func TestUpgradeUndeletesProtectedBackups(t *testing.T) {
	for _, pinned := range []bool{true, false} {
		env := withProtectedInBin(t, pinned)
		if env.Upgrade(); !env.Backup("old").IsStored() {
			t.Errorf("got %+v", env.Backup("old"))
		}
	}
}

func TestBinKeepsAProtectedBackupOfARemovedClient(t *testing.T) {
	for _, pinned := range []bool{true, false} {
		env := withProtectedInBin(t, pinned)
		env.MustApply("user:root", &command.RemoveClient{ID: "keyed"})
		env.Upgrade()

		env.Now = env.Now.Add(4 * fsm.Day)
		env.Expect("plan:bin", emptyOld, fsm.Conflict, "cannot be deleted")
		env.Expect("user:root", emptyOld, fsm.Conflict, "cannot be deleted")
		env.MustApply("user:root", &command.ProtectBackup{ID: "old", Pinned: new(false), Hold: &fsm.Hold{}}, emptyOld)
	}
}
