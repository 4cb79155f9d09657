package certcmd

// Kinds describes the commands of this package.
var Kinds = certificateCommands
