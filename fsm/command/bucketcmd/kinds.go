package bucketcmd

import (
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/bucket"
)

// Kinds describes the commands of this package.
var Kinds = []fsm.CommandKind{
	fsm.DefineCommand[ReportBucket]("bucket.report", bucket.Since, "", "node").WithoutAudit(),
	fsm.DefineCommand[ElectOwner]("bucket.elect", bucket.Since, "", "plan"),
	fsm.DefineCommand[RemoveBucket]("bucket.remove", bucket.Since, access.NodesWrite, ""),
	fsm.DefineCommand[AcknowledgeTampering]("bucket.acknowledge", bucket.Since, access.NodesWrite, ""),
}
