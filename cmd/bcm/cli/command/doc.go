// Package command provides the parts that the commands of all areas share: the connection to a
// grid, generic commands that list, show and change objects, prompts, and shell completion.
//
// [App] is the environment of a command, such as variables, terminal and clock. [App.Grid]
// returns a client for the grid that flags, variables or the last login select.
//
// Commands call the generated client, from [App.API] or a [Grid], and pass its results to [Read] or
// [Decode]. [Given] fills the optional fields of a body from flags. Generic commands take a [Request].
//
// Completion needs no code in a command: the usage line says what its arguments name, and
// the table in complete.go says how to list that.
//
// The package may import format and usage, and of bcm otherwise only api/client, fsm and
// textfile. It defines no specific command.
package command
