package clustercmd

import "slices"

// Kinds describes the commands of this package.
var Kinds = slices.Concat(auditOnlyCommands, clockCommands, pieceCommands, settingCommands)
