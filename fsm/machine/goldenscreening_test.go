package machine_test

import (
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func init() {
	addGoldenStep("attack", func(env *fsmtest.Env) {
		env.MustApply("user:root", &command.CreateTask{
			ID:     "attacked",
			Name:   "attacked",
			Client: "c1",
			Source: fsm.Source{Paths: []string{"/attacked"}},
		})

		found := fsmtest.Encrypted(30)
		found.Shrunken = []fsm.ShrunkenFolder{{
			Path:         "/attacked",
			Files:        100,
			Left:         9,
			IsSourcePath: true,
		}}
		env.FinishScreened("attacked-1", "attacked", nil)
		env.FinishScreened("attacked-2", "attacked", &fsm.Screening{Failure: "a directory is damaged"})
		env.FinishScreened("attacked-3", "attacked", found)
		env.MustApply("user:root", &command.RejectBackup{ID: "attacked-2"})
	})
}
