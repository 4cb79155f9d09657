package hiding

import (
	"regexp"
	"strings"

	"bcm/fsm"
	"bcm/fsm/spec"
)

// HiddenCommand stands for the text of a command that the user may not see.
const HiddenCommand = "(hidden: needs data:write)"

// SeesCommands reports whether the user may see the text of commands. People write passwords into them, and whoever
// may change a task can learn its secrets anyway.
func (f *Filter) SeesCommands() bool { return f.seesCommands }

// Output returns a text as the user may see it: what it quotes of the output of commands needs the same right as they.
func (f *Filter) Output(text string) string {
	if f.seesCommands {
		return text
	}

	return fsm.ReplaceOutput(text, HiddenCommand)
}

var firstCommand = regexp.MustCompile(`(^|; )(` + strings.Join(spec.CommandFields, "|") + `): `)

// DetailOf returns the detail of an audit row as the user may see it.
func (f *Filter) DetailOf(e *fsm.Event) string {
	if f.seesCommands {
		return e.Detail
	}

	return DetailWithoutCommands(e)
}

// DetailWithoutCommands returns the detail of an audit row without the output of commands, and up to its first
// command. A command may contain any text, so its end can't be found.
func DetailWithoutCommands(e *fsm.Event) string {
	if !strings.HasPrefix(e.Action, "task.") {
		return fsm.ReplaceOutput(e.Detail, HiddenCommand)
	}
	if at := firstCommand.FindStringIndex(e.Detail); at != nil {
		return e.Detail[:at[1]] + HiddenCommand
	}

	return e.Detail
}
