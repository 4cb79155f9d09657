package machine_test

import (
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func init() {
	addGoldenStep("storage failover", func(env *fsmtest.Env) {
		env.Join("failing", fsm.RoleStorage)
		env.MustApply("user:root", &command.CreateClient{
			ID:         "stranded",
			Name:       "stranded",
			Repository: fsm.NewRepository{ID: "r-stranded", Password: []byte("sealed")},
		})

		env.MustApply("plan:assign", &command.PutAssignment{Client: "stranded", Storages: []string{"failing"}})
		env.MustApply("node:failing", &command.LeaveNode{ID: "failing"})
		env.MustApply("plan:failover", &command.FailOver{
			Repository: "r-stranded",
			Storage:    "failing",
			Next:       fsm.NewRepository{ID: "r-next", Password: []byte("sealed")},
		})
	})
}
