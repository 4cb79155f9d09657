package dispatch_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
)

// Most nodes are not woken. The environment checks after each command that their orders are the same.
func TestOrdersChanged(t *testing.T) {
	env := fsmtest.Populated(t)
	old, same := env.View(), 0
	step := func(by string, cmd fsm.Command) {
		t.Helper()
		env.MustApply(by, cmd)
		now := env.View()
		changed, all := dispatch.NodesWithChangedOrders(old, now)
		for n := range now.Nodes.All() {
			if !all && !changed[n.ID] {
				same++
			}
		}

		old = now
	}

	step("node:b1", &command.StartBackup{ID: "live", Attempt: 1})
	step("user:bu", &command.CancelBackup{ID: "live"})
	step("node:b1", &command.FinishBackup{ID: "live", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Cancelled}})
	step("plan:place", &command.AssignBackup{
		ID:       "wait",
		From:     fsm.Queued,
		Node:     "b1",
		Storages: []string{"s1"},
	})

	step("user:adm", &command.UpdateTask{ID: "t2", Source: &fsm.Source{Paths: []string{"/x"}}})
	step("plan:fail", &command.InterruptBackup{ID: "wait", Attempt: 1})
	step("plan:place", &command.AssignBackup{
		ID:       "wait",
		From:     fsm.Interrupted,
		Attempt:  1,
		Node:     "b2",
		Storages: []string{"s1"},
	})

	step("node:b2", &command.FinishJob{ID: "restore", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
	step("plan:place", &command.AssignJob{ID: "verify", From: fsm.Queued, Node: "b1"})
	step("node:s1", &command.ReportNode{
		ID:          "s1",
		Addresses:   fsm.Addresses{Storage: "elsewhere:1"},
		Understands: fsm.Version,
	})
	step("user:bu", &command.CreateBackup{ID: "next", Task: "t1"})

	old = env.View()
	step("node:s2", &command.ReportUsage{Reports: []fsm.UsageReport{{Repository: "r1", Blobs: 1}}})
	step("node:b2", &command.FinishBackup{
		ID:      "wait",
		Attempt: 2,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "s"},
	})

	merge := &command.CreateJob{ID: "merge", Kind: fsm.CopyJob, Repository: "r1"}
	merge.Node, merge.Storage = "s1", "s2"
	merge.Merge = true
	step("plan:copy", merge)
	step("plan:place", &command.AssignJob{ID: "merge", From: fsm.Queued, Node: "s1"})
	step("node:s1", &command.FinishJob{ID: "merge", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})

	step("user:op", &command.ReclaimCopies{Storage: "s2", Repositories: []string{"r1"}})
	due := fsm.ReclaimCountdown{Reclaim: old.UsageOf("r1", "s2").Reclaim, Due: true}
	step("node:s2", &command.ReportUsage{Reports: []fsm.UsageReport{{Repository: "r1", Blobs: 1, Countdown: due}}})
	step("node:s1", &command.ReportUsage{Reports: []fsm.UsageReport{{Repository: "r1", Blobs: 1}}})

	if same < 20 {
		t.Errorf("Changed left out only %d nodes", same)
	}
}
