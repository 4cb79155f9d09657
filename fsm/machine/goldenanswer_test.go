package machine_test

import (
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func init() {
	addGoldenStep("answers of servers", func(env *fsmtest.Env) {
		env.MustApply("system:proxy", &command.RecordAnswer{
			Server:  "v1",
			User:    "admin",
			Manager: "m1",
			Result:  fsm.NotFound,
			Detail:  "404 Not Found for POST /sep/api/v2/clients/delete",
		})
	})
}
