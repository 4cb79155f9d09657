package machine

import (
	"bcm/fsm/command/gridcmd"
	"bcm/fsm/grid"
)

func init() {
	addGoldenStep("maintenance", func(l *testEnv) {
		l.join("resting", grid.RoleStorage)
		l.mustApply("user:root", &gridcmd.UpdateNode{ID: "resting", Mode: new(grid.Maintenance)})
	})
}
