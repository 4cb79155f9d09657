package sesamclient

import (
	"slices"
	"strings"

	"bcm/fsm"
)

// Choice is a person's answer to an obstacle of a move. Some are followed by = and a name.
type Choice = string

// The choices; [Explain] describes them.
const (
	RenameTasks       Choice = "rename-tasks"
	DropBlocks        Choice = "drop-blocking-events"
	DropCalendars     Choice = "drop-calendar-events"
	DropOutsideStarts Choice = "drop-outside-starts"
	DropReferences    Choice = "drop-references"
	DropGrants        Choice = "drop-contradicting-grants"
	DropDenial        Choice = "drop-denial="
	DropStoppedTasks  Choice = "drop-stopped-tasks"
	SameClient        Choice = "same-client="
	OldServerRuns     Choice = "old-server-runs"
)

var choiceTexts = map[Choice]string{
	RenameTasks:       "a task whose name is in other use gets the old server's name appended",
	DropBlocks:        "blocking events stay behind, so the tasks also run at those times",
	DropCalendars:     "events whose times bcm can't read stay behind; schedule the tasks on the new server",
	DropOutsideStarts: "what starts a task without an event stays behind; let it use the new server after the move",
	DropReferences:    "references to other objects of the old server stay behind; set them on the new one",
	DropGrants:        "grants that contradict a denial stay behind",
	DropDenial:        "this denial stays behind; a later account of that person or group is not denied",
	DropStoppedTasks:  "tasks that are disabled on both servers are no longer needed",
	SameClient: "the new server's client of this name is the same machine, and stays as it is, " +
		"like its tasks of the same names; create it there first if need be",
	OldServerRuns: "both servers back the clients up until bcm can log in to the old one",
}

// Explain says what a choice does. It returns "" for an unknown one.
func Explain(choice Choice) string {
	kind, name, hasName := strings.Cut(choice, "=")
	if !hasName {
		return choiceTexts[kind]
	}
	if name == "" {
		return ""
	}

	return choiceTexts[kind+"="]
}

func checkChoices(choices []Choice) error {
	for _, choice := range choices {
		if Explain(choice) == "" {
			return fsm.InvalidField("choices", "%q is unknown; a dry run lists those that help", choice)
		}
	}

	return nil
}

func (p *Plan) hasChosen(choice Choice) bool { return slices.Contains(p.Move.Choices, choice) }

func (p *Plan) noteChoice(choice Choice) { p.note("%s: %s", choice, Explain(choice)) }

// blockUnless blocks the move and offers a choice, unless a person has made that choice.
func (p *Plan) blockUnless(choice Choice, format string, args ...any) {
	if p.hasChosen(choice) {
		p.noteChoice(choice)
		return
	}

	p.block(format, args...)
	if choice != "" {
		p.Offers = withText(p.Offers, "%s", choice)
	}
}
