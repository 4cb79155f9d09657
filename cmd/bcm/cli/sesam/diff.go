package sesam

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/fsm"
)

// writeDiff prints the people whose access changes, and then the steps.
func writeDiff(a *command.App, w io.Writer, d client.SyncDiff) error {
	writeLimits(w, d)
	isStandalone := d.ClusterMode == string(fsm.Standalone)
	if d.MissingPasswords != nil {
		printLine(w, "%s: %s", d.Node, missingPasswordsText(d))
	} else if len(d.Steps) == 0 && d.Unsynced == nil && !isStandalone {
		printLine(w, "%s is in sync", d.Node)
	}

	if d.WithTakeOver != nil {
		printLine(w, "If %s is managed with --take-over:", d.Node)
		if err := writeTakeOver(w, d.WithTakeOver); err != nil {
			return err
		}
		fmt.Fprintln(w, "\nWithout --take-over:")
	}

	err := format.AccessChanges(w, format.Value(d.People))
	steps := slices.DeleteFunc(slices.Clone(d.Steps), func(s client.SyncStep) bool { return s.Held != nil })
	unheld := len(steps)
	for _, equal := range format.Grouped(steps, func(s client.SyncStep) string { return stepText(a, s, "") }) {
		fmt.Fprint(w, stepText(a, equal[0], format.Names(equal, func(s client.SyncStep) string { return s.Name })))
	}

	writeHeld(w, heldSteps(d))

	if isStandalone {
		printLine(w, "%s would be taken if %s were managed", format.Plural(unheld, "step"), d.Node)
	} else if unheld < len(d.Steps) {
		printLine(w, "To decide, see: bcm server sync conflicts")
	}

	return err
}

// writeLimits says what a preview can't know.
func writeLimits(w io.Writer, d client.SyncDiff) {
	if d.Stale {
		printLine(w, "%s can't be reached; this is based on its last known state", d.Node)
	}
	if d.Unsynced != nil {
		printLine(w, "%s can be managed only in part: %s", d.Node, unsyncedText(d.Unsynced))
	}
}

func stepText(a *command.App, s client.SyncStep, names string) string {
	text := s.Do + " " + s.Kind + " " + names
	if len(s.Fields) > 0 {
		text += " (" + strings.Join(s.Fields, ", ") + ")"
	}
	if s.Do != "create" {
		text += " " + changedText(a, s.ChangedAt, s.ChangedBy)
	}
	if s.Refused {
		text += " (rejected by the server)"
	}

	text = format.Line(text) + "\n"
	if s.Do == "change" {
		text += fmt.Sprintf("  server   %s\n  cluster  %s\n",
			format.Line(objectVersionText(s.Kind, s.Found)), format.Line(objectVersionText(s.Kind, s.Wanted)))
	}

	return text
}

func heldSteps(d client.SyncDiff) (held []client.TakeOverConflict) {
	for _, s := range d.Steps {
		if s.Held != nil {
			held = append(held, client.TakeOverConflict{Kind: s.Kind, Name: s.Name, Reason: s.Reason})
		}
	}

	return held
}

func writeHeld(w io.Writer, all []client.TakeOverConflict) {
	cause := func(c client.TakeOverConflict) string { return c.Kind + format.Value(c.Reason) }
	for _, equal := range format.Grouped(all, cause) {
		names := format.Names(equal, func(c client.TakeOverConflict) string { return c.Name })
		verb := "waits"
		if len(equal) > 1 {
			verb = "each wait"
		}

		printLine(w, "%s %s %s as a conflict: %s", equal[0].Kind, names, verb, format.Value(equal[0].Reason))
	}
}

func writeTakeOver(w io.Writer, p *client.TakeOverPreview) error {
	if p.Error != nil {
		printLine(w, "there is no preview: %s", *p.Error)
	} else if len(p.People) == 0 {
		printLine(w, "no account gains or loses access")
	}

	err := format.AccessChanges(w, p.People)
	effect := func(i client.TakeOverImport) string { return i.Kind + i.Summary + format.Value(i.Note) }
	for _, equal := range format.Grouped(p.Imports, effect) {
		i, names := equal[0], format.Names(equal, func(i client.TakeOverImport) string { return i.Name })
		printLine(w, "import %s %s, without rights in the grid: %s", i.Kind, names, i.Summary)
		if i.Note != nil {
			fmt.Fprintln(w, "  note:", format.Line(*i.Note))
		}
	}

	writeHeld(w, p.Conflicts)
	return err
}

// changedText describes when and by whom an object was changed on its server.
func changedText(a *command.App, at *time.Time, by *string) string {
	when := "at an unknown time"
	if at != nil {
		when = a.Ago(*at)
	}

	who := "by unknown"
	switch {
	case by == nil:
	case *by == fsm.OriginCluster:
		who = "by the cluster"
	default:
		who = "by " + *by
	}

	return "changed there " + when + " " + who
}
