package machine_test

import (
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func init() {
	addGoldenStep("torn database", func(env *fsmtest.Env) {
		source := fsm.Source{Paths: []string{"/app"}}
		env.MustApply("user:root", &command.CreateTask{
			ID:     "torn",
			Name:   "torn",
			Client: "c1",
			Source: source,
		})
		env.FinishWithOmissions("torn-1", "torn", fsm.Omission{Path: "/app/db", Kind: fsm.TornSQLite})
		env.MustApply("user:root", &command.AcceptBackup{ID: "torn-1"})
	})
}
