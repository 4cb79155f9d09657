package sesamcmd

import "slices"

// Kinds describes the commands of this package.
var Kinds = slices.Concat(credentialCommands, passwordCommands, readCommands, remoteObjectCommands,
	resolutionCommands, sesamServerCommands)
