package dispatch_test

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
)

// A prune forgets the snapshots of all backups that its order calls erased.
func TestPruneErasesABackupOnlyAfterTheBin(t *testing.T) {
	env := fsmtest.WithCopy(t)
	env.BackupOf("deleted")

	isErased := func() bool {
		prune := &fsm.Job{Kind: fsm.PruneJob, Repository: "r4"}
		prune.Node, prune.AssignedAt = "b1", env.Now

		return slices.ContainsFunc(dispatch.JobOrder(env.View(), prune).Known, func(b fsm.KnownBackup) bool {
			return b.ID == "deleted" && b.State == fsm.ErasedBackup
		})
	}

	env.MustApply("user:root", &command.DeleteBackup{ID: "deleted", Job: "forget"})
	if isErased() {
		t.Error("a prune would erase the backup while it is in the bin")
	}

	env.MustApply("user:root", &command.EmptyBin{IDs: []string{"deleted"}})
	if !isErased() {
		t.Error("no prune would erase the backup after it has left the bin")
	}
}
