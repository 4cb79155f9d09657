package tokencmd

// Kinds describes the commands of this package.
var Kinds = tokenCommands
