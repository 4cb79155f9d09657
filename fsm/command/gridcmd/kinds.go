package gridcmd

// Kinds describes the commands of this package.
var Kinds = nodeCommands
