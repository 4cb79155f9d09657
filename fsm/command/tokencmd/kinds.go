package tokencmd

import (
	"bcm/fsm"
	"bcm/fsm/access"
)

// Kinds describes the commands of this package.
var Kinds = []fsm.CommandKind{
	fsm.DefineCommand[CreateToken]("token.create", 1, access.TokensWrite, "system"),
	fsm.DefineCommand[RevokeToken]("token.revoke", 1, access.TokensWrite, "system"),
	fsm.DefineCommand[CreateSession]("session.create", 1, "", "system"),
	fsm.DefineCommand[TouchSession]("session.see", 1, "", "system").WithoutAudit(),
	fsm.DefineCommand[EndSession]("session.end", 1, access.Self, "system"),
}
