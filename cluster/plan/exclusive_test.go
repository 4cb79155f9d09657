package plan_test

import (
	"strings"
	"testing"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
	"bcm/fsm/placement"
)

// withExclusivePrune returns a grid with the queued job "prune".
func withExclusivePrune(t *testing.T) *fsmtest.Env {
	env := fsmtest.Populated(t)
	env.StoreMover()
	for n := range env.View().Nodes.All() {
		if !n.Has(fsm.RoleManager) {
			env.MustApply("node:"+n.ID, &command.ReportNode{
				ID:          n.ID,
				Version:     "test",
				Understands: fsm.Version,
				Slots:       4,
			})
		}
	}

	others, _ := plan.Place(env.View(), env.View().At.Time()) // the runs of other repositories
	env.MustApply("plan:place", others...)
	env.MustApply("user:root",
		&command.CreateJob{
			ID:         "prune",
			Kind:       fsm.PruneJob,
			Repository: "r-mover",
			Exclusive:  true,
		})
	return env
}

func TestExclusivePruneRunsAlone(t *testing.T) {
	env := withExclusivePrune(t)
	place := func(want int) {
		t.Helper()
		cmds, _ := plan.Place(env.View(), env.View().At.Time())
		if len(cmds) != want {
			t.Fatalf("%d runs start, want %d", len(cmds), want)
		}

		env.MustApply("plan:place", cmds...)
	}

	source, done := &fsm.Source{Paths: []string{"/x"}}, goodOutcome("s")
	env.MustApply("user:root", &command.CreateBackup{ID: "early", Client: "mover", Source: source})
	place(1)
	place(0)
	env.Expect("plan:place", &command.AssignJob{ID: "prune", From: fsm.Queued, Node: "reader"},
		fsm.Conflict, "backup early must end first")

	env.MustApply("node:"+env.Backup("early").Node, &command.FinishBackup{ID: "early", Attempt: 1, Outcome: done})
	place(1)

	env.MustApply("user:root", &command.CreateBackup{ID: "late", Client: "mover", Source: source},
		&command.CreateJob{ID: "drill", Kind: fsm.DrillJob, Backup: "early"})
	place(0)
	env.Expect("plan:place", &command.AssignBackup{ID: "late", From: fsm.Queued, Node: "reader"},
		fsm.Conflict, "is freeing space")
	if wait := placement.BackupWait(env.View(), env.Backup("late")); !strings.Contains(wait.Text, "freeing space") {
		t.Errorf("the backup waits for %q", wait.Text)
	}

	prune, _ := env.View().Jobs.Get("prune")
	wantText(t, "whether the order is exclusive", dispatch.JobOrder(env.View(), prune).Exclusive, "true")
	env.MustApply("node:"+prune.Node, &command.FinishJob{ID: "prune", Attempt: 1, Outcome: done})
	place(2)
}
