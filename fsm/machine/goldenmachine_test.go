package machine_test

import (
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func init() {
	addGoldenStep("sizes on a clone", func(env *fsmtest.Env) {
		restart := func(m fsm.Machine) {
			env.MustApply("node:b1", &fsm.ClaimNode{
				ID:       "b1",
				Instance: m.Host,
				Before:   fsm.ValueOf(env.Node("b1").Instance).ID,
				Ended:    true,
				Machine:  m,
			})
		}

		env.MustApply("user:root", &command.CreateTask{
			ID:     "cloned",
			Name:   "cloned",
			Client: "c1",
			Source: fsm.Source{Paths: []string{"/srv"}},
		})

		restart(fsmtest.Original)
		env.ReadOn("on-share", "cloned", fsmtest.Original, 20, fsm.Share{Name: "nas:/srv", Samples: []uint64{7}})
		restart(fsmtest.Clone)
		env.ReadOn("on-clone", "cloned", fsmtest.Clone, 20)
		env.MustApply("user:root", &command.UpdateNode{ID: "b1", AcceptMachine: &fsmtest.Clone.Host})

		env.StartTask("declined", "cloned")
		env.MustApply("node:b1", &command.InterruptBackup{ID: "declined", Attempt: 1, Cause: fsm.CauseOtherFiles})
		env.MustApply("user:root", &command.CancelBackup{ID: "declined"})
	})
}
