package accesscmd

import "slices"

// Kinds describes the commands of this package.
var Kinds = slices.Concat(aclCommands, groupCommands, userCommands)
