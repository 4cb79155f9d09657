package machine

import (
	"bcm/fsm"
	"bcm/fsm/command"
)

func init() {
	addGoldenStep("maintenance", func(l *testEnv) {
		l.join("resting", fsm.RoleStorage)
		l.mustApply("user:root", &command.UpdateNode{ID: "resting", Mode: new(fsm.Maintenance)})
	})
}
