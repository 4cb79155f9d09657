package machine_test

import (
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func init() {
	addGoldenStep("old copies, then an exclusive prune, then an adoption", func(env *fsmtest.Env) {
		env.RestoreSnapshot()
		env.MustApply("user:root", &command.CreateJob{ID: "search", Kind: fsm.VerifyJob, Repository: "r-mover"})
		env.MustApply("plan:place", &command.AssignJob{ID: "search", From: fsm.Queued, Node: "reader"})
		env.MustApply("node:reader", &command.FinishJob{ID: "search", Attempt: 1, Outcome: fsm.Outcome{
			Status:  fsm.Succeeded,
			Unknown: []fsm.UnknownSnapshot{{ID: "later", Run: "forgotten", Client: "mover"}},
		}})
	})
}
