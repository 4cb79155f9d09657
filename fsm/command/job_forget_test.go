package command_test

import (
	"fmt"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
)

func TestSnapshotsAreRemovedInBatches(t *testing.T) {
	for understands, want := range map[int]int{15 - 1: 1, 15: 30} {
		env := withSizedTask(t)
		env.MustApply("user:root", &command.ChangeSettings{Bin: &fsm.BinRule{}})
		for n := range env.View().Nodes.By("role", fsm.RoleBackupManager) {
			env.MustApply("node:"+n.ID, &command.ReportNode{ID: n.ID, Version: "test", Understands: understands})
		}

		for i := range 31 {
			id := env.FinishLacking(fmt.Sprint("run", i), "sized").ID
			if i == 30 { // the last one comes too late
				env.MustApply("plan:place", &command.AssignJob{ID: "forget-run0", From: fsm.Queued, Node: "b1"})
			}
			env.MustApply("plan:retain", &command.DeleteBackup{ID: id, Job: "forget-" + id})
		}

		job, _ := env.View().Jobs.Get("forget-run0")
		if got := 1 + len(dispatch.JobOrder(env.View(), job).MoreSnapshots); got != want {
			t.Errorf("version %d: the order has %d snapshots, want %d", understands, got, want)
		}

		env.MustApply("node:b1", &command.StartJob{ID: job.ID, Attempt: 1},
			&command.FinishJob{ID: job.ID, Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
		for i := range 31 {
			if b := env.Backup(fmt.Sprint("run", i)); (b.Snapshot == "") != (i < want) {
				t.Errorf("version %d: %s has the snapshot %q", understands, b.ID, b.Snapshot)
			}
		}
	}
}
