package jobcmd

import (
	"bcm/fsm"
	"bcm/fsm/catalog"
)

// launchHandler creates and ends jobs of the kind [catalog.LaunchJob].
type launchHandler struct{ baseHandler }

func (launchHandler) record(_ *fsm.Tx, j *catalog.Job, o *fsm.Outcome) { j.Snapshot = o.Snapshot }
