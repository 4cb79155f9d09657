package machine_test

import (
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func init() {
	addGoldenStep("old copies, then a full one", func(env *fsmtest.Env) {
		job := &command.CreateJob{ID: "no-room", Kind: fsm.CopyJob, Repository: "r-mover"}
		job.Node, job.Storage = "spare", "to"
		report := &fsm.CopyReport{Full: true, Comparison: fsm.Comparison{Pruned: 7}}

		env.MustApply("plan:copy", job)
		env.MustApply("plan:place", &command.AssignJob{ID: job.ID, From: fsm.Queued, Node: "spare"})
		env.MustApply("node:spare", &command.FinishJob{
			ID:      job.ID,
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Failed, Copy: report},
		})
	})
}
