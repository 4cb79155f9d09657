package command_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// withProtectedInBin returns a state of version 14, whose restore has put the protected backup "old" into the bin.
func withProtectedInBin(t *testing.T, pinned bool) *fsmtest.Env {
	env := fsmtest.AtFormat(t, 14)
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
