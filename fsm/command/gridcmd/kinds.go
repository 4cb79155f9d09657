package gridcmd

import (
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/command/sesamcmd"
)

// Kinds describes the commands of this package.
var Kinds = []fsm.CommandKind{
	fsm.DefineCommand[JoinNode]("node.join", 1, "", "system"),
	fsm.DefineCommand[UpdateNode]("node.update", 1, access.NodesWrite, "system"),
	fsm.DefineCommand[MarkNode]("node.mark", 1, "", "plan"),
	fsm.DefineCommand[ReportNode]("node.report", 1, "", "node system").WithoutAudit(),
	fsm.DefineCommand[fsm.ClaimNode]("node.claim", 2, "", "node"),
	fsm.DefineCommand[sesamcmd.ReportEntrances]("node.entrances", 1, "", "node"),
	fsm.DefineCommand[ReportRewind](rewindKind, RewindSince, "", "node").WithoutAudit(),
	fsm.DefineCommand[DrainNode]("node.drain", 1, "", "plan"),
	fsm.DefineCommand[LeaveNode]("node.leave", 1, "", "node system"),
	fsm.DefineCommand[RemoveNode]("node.remove", 1, access.NodesWrite, ""),
}
