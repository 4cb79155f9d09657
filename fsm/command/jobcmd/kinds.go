package jobcmd

// Kinds describes the commands of this package.
var Kinds = jobCommands
