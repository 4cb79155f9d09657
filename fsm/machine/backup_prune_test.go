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
		l.join("pruned-shelf", grid.RoleStorage)

		repository := catalog.NewRepository{ID: "r-pruned", Password: []byte("sealed")}
		l.mustApply("user:root",
			&catalogcmd.CreateClient{ID: "pruned", Name: "pruned", Repository: repository},
			&catalogcmd.CreateBackup{ID: "pruned-1", Client: "pruned", Source: &fsm.Source{Paths: []string{"/x"}}})

		l.mustApply("plan:assign", &catalogcmd.PutAssignment{Client: "pruned", Storages: []string{"pruned-shelf"}})
		l.mustApply("plan:place", &catalogcmd.AssignBackup{
			ID:       "pruned-1",
			From:     fsm.Queued,
			Node:     "pruner",
			Storages: []string{"pruned-shelf"},
		})

		failed := fsm.Outcome{Status: fsm.Failed}
		l.mustApply("node:pruner", &catalogcmd.FinishBackup{ID: "pruned-1", Attempt: 1, Outcome: failed})
		l.mustApply("user:root", &jobcmd.CreateJob{ID: "prune-9", Kind: catalog.PruneJob, Repository: "r-pruned"})
		l.mustApply("plan:place", &jobcmd.AssignJob{ID: "prune-9", From: fsm.Queued, Node: "pruner"})
		l.mustApply("node:pruner", &jobcmd.FinishJob{
			ID:      "prune-9",
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Succeeded, Forgotten: 2},
		})
	})
}
