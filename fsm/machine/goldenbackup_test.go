package machine

import (
	"bcm/fsm"
	"bcm/fsm/command"
)

// The tests of prunes are in package plan, because their commands and plans work together.
func init() {
	addGoldenStep("prune forgets snapshots", func(l *testEnv) {
		l.join("pruner", fsm.RoleBackupManager)
		l.join("pruned-shelf", fsm.RoleStorage)

		repository := fsm.NewRepository{ID: "r-pruned", Password: []byte("sealed")}
		l.mustApply("user:root",
			&command.CreateClient{ID: "pruned", Name: "pruned", Repository: repository},
			&command.CreateBackup{ID: "pruned-1", Client: "pruned", Source: &fsm.Source{Paths: []string{"/x"}}})

		l.mustApply("plan:assign", &command.PutAssignment{Client: "pruned", Storages: []string{"pruned-shelf"}})
		l.mustApply("plan:place", &command.AssignBackup{
			ID:       "pruned-1",
			From:     fsm.Queued,
			Node:     "pruner",
			Storages: []string{"pruned-shelf"},
		})

		failed := fsm.Outcome{Status: fsm.Failed}
		l.mustApply("node:pruner", &command.FinishBackup{ID: "pruned-1", Attempt: 1, Outcome: failed})
		l.mustApply("user:root", &command.CreateJob{ID: "prune-9", Kind: fsm.PruneJob, Repository: "r-pruned"})
		l.mustApply("plan:place", &command.AssignJob{ID: "prune-9", From: fsm.Queued, Node: "pruner"})
		l.mustApply("node:pruner", &command.FinishJob{
			ID:      "prune-9",
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Succeeded, Forgotten: 2},
		})
	})
}
