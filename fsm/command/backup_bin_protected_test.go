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
