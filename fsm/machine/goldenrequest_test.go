package machine_test

import (
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func init() {
	addGoldenStep("requests without a change", func(env *fsmtest.Env) {
		caller := fsm.Caller{Token: "t1", Creator: "root", Address: "192.0.2.7"}
		env.MustApply("system:audit", &command.RecordRequest{User: "ada", Caller: caller,
			Action: fsm.SaveSnapshotAction})
		env.MustApply("system:audit", &command.RecordRequest{
			User:   "ada",
			Action: fsm.RefusalAction,
			Object: fsm.ObjectRef{Noun: "nodes", ID: "b1"},
			Detail: "DELETE /v1/nodes/b1: user ada needs the right nodes:write",
		})
	})
}
