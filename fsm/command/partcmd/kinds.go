package partcmd

import (
	"bcm/fsm"
	"bcm/fsm/division"
)

// Kinds describes the commands of this package.
var Kinds = []fsm.CommandKind{
	fsm.DefineCommand[ExplainDivision]("division.explain", division.Since, "", "node").WithoutAudit(),
	fsm.DefineCommand[AddParts]("part.add", division.Since, "", "node").WithoutAudit(),
	fsm.DefineCommand[StopParts]("part.stop", division.Since, "", "node").WithoutAudit(),
	fsm.DefineCommand[CollectParts]("part.collect", division.Since, "", "node").WithoutAudit(),
	fsm.DefineCommand[AssignPart]("part.assign", division.Since, "", "plan").WithoutAudit(),
	fsm.DefineCommand[RecallPart]("part.recall", division.Since, "", "plan").WithoutAudit(),
	fsm.DefineCommand[FailPart]("part.fail", division.Since, "", "plan").WithoutAudit(),
	fsm.DefineCommand[FinishPart]("part.finish", division.Since, "", "node").WithoutAudit(),
	fsm.DefineCommand[StartReader]("reader.start", division.Since, "", "node").WithoutAudit(),
	fsm.DefineCommand[StallReader]("reader.stall", division.StallSince, "", "node").WithoutAudit(),
	fsm.DefineCommand[EndReader]("reader.end", division.Since, "", "node plan").WithoutAudit(),
}
