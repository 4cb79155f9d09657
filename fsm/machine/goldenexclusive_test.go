package machine_test

import (
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func init() {
	addGoldenStep("old copies, then an exclusive prune", func(env *fsmtest.Env) {
		env.ReportUsage("to", fsm.UsageReport{
			Blobs:        3,
			Bytes:        30,
			Deleted:      5,
			DeletedUntil: env.View().At,
		})
		env.MustApply("user:root",
			&command.CreateJob{
				ID:         "exclusive",
				Kind:       fsm.PruneJob,
				Repository: "r-mover",
				Exclusive:  true,
			},
			&command.CancelJob{ID: "exclusive"})
	})
}
