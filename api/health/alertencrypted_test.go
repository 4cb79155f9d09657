package health_test

import (
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func encryptsFiles(t *testing.T, env *resttest.Env) {
	found := fsmtest.Encrypted(20)
	found.Waves[0].Good = "b1"

	env.Must(t, "node:n1", &command.FinishBackup{ID: "b2", Attempt: 1, Outcome: fsm.Outcome{
		Status:    fsm.Succeeded,
		Snapshot:  "snap-2",
		Stats:     fsm.Stats{Files: 20, Bytes: 2000},
		Screening: found,
	}})
}
