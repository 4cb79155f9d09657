package machine

import (
	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/command/catalogcmd"
	"bcm/fsm/command/jobcmd"
	"bcm/fsm/grid"
)

// The tests of prunes are in package plan, because their commands and plans work together.
func init() {
	addGoldenStep("prune forgets snapshots", func(l *testEnv) {
		l.join("pruner", grid.RoleBackupManager)
		repository := catalog.NewRepository{ID: "r-pruned", Password: []byte("sealed")}
		l.mustApply("user:root",
			&catalogcmd.CreateClient{ID: "pruned", Name: "pruned", Repository: repository},
			&jobcmd.CreateJob{ID: "prune-9", Kind: catalog.PruneJob, Repository: "r-pruned"})

		l.mustApply("plan:place", &jobcmd.AssignJob{ID: "prune-9", From: fsm.Queued, Node: "pruner"})
		l.mustApply("node:pruner", &jobcmd.FinishJob{
			ID:      "prune-9",
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Succeeded, Forgotten: 2},
		})
	})
}
