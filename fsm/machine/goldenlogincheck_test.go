package machine_test

import (
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func init() {
	addGoldenStep("login checks", func(env *fsmtest.Env) {
		env.MustApply("node:m1", &command.ReportEntrances{
			ID:          "m1",
			LoginChecks: map[string]fsm.LoginCheck{"v1": {Address: "https://localhost:11401", Via: "b1", Status: 200}},
		})
	})
}
