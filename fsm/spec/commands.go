package spec

import "slices"

// CommandFields are the fields of [Task] that have the text of a command. People write passwords into commands.
var CommandFields = []string{"source.command", "pre", "post", "drill_check"}

// IsCommand reports whether a field of a change is one of the [CommandFields].
func IsCommand(field string) bool { return slices.Contains(CommandFields, field) }
