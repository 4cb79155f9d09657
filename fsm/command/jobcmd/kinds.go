package jobcmd

import (
	"bcm/fsm"
	"bcm/fsm/access"
)

// Kinds describes the commands of this package.
var Kinds = []fsm.CommandKind{
	fsm.DefineCommand[CreateJob]("job.create", 1, access.Self, "plan"),
	fsm.DefineCommand[AssignJob]("job.assign", 1, "", "plan"),
	fsm.DefineCommand[StartJob]("job.start", 1, "", "node"),
	fsm.DefineCommand[FinishJob]("job.finish", 1, "", "node"),
	fsm.DefineCommand[InterruptJob]("job.interrupt", 1, "", "node plan"),
	fsm.DefineCommand[CancelJob]("job.cancel", 1, access.Self, ""),
}
