package clustercmd

import "slices"

// Kinds describes the commands of this package.
var Kinds = slices.Concat(eventCommands, pieceCommands, settingCommands)
