package sesam

import (
	"fmt"
	"io"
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
	unheld := 0
	for _, s := range d.Steps {
		if s.Held == nil {
			unheld++
			writeStep(a, w, s)
		}
	}

	for _, s := range d.Steps {
		if s.Held != nil {
			writeHeld(w, s.Kind, s.Name, s.Reason)
		}
	}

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

func writeStep(a *command.App, w io.Writer, s client.SyncStep) {
	text := s.Do + " " + s.Kind + " " + s.Name
	if len(s.Fields) > 0 {
		text += " (" + strings.Join(s.Fields, ", ") + ")"
	}
	if s.Do != "create" {
		text += " " + changedText(a, s.ChangedAt, s.ChangedBy)
	}
	if s.Refused {
		text += " (rejected by the server)"
	}

	printLine(w, "%s", text)
	if s.Do == "change" {
		fmt.Fprintf(w, "  server   %s\n  cluster  %s\n",
			format.Line(objectVersionText(s.Kind, s.Found)), format.Line(objectVersionText(s.Kind, s.Wanted)))
	}
}

func writeHeld(w io.Writer, kind, name string, reason *string) {
	printLine(w, "%s %s waits as a conflict: %s", kind, name, format.Value(reason))
}

func writeTakeOver(w io.Writer, p *client.TakeOverPreview) error {
	if p.Error != nil {
		printLine(w, "there is no preview: %s", *p.Error)
	} else if len(p.People) == 0 {
		printLine(w, "no account gains or loses access")
	}

	err := format.AccessChanges(w, p.People)
	for _, i := range p.Imports {
		printLine(w, "import %s %s, without rights in the grid: %s", i.Kind, i.Name, i.Summary)
		if i.Note != nil {
			fmt.Fprintln(w, "  note:", format.Line(*i.Note))
		}
	}

	for _, c := range p.Conflicts {
		writeHeld(w, c.Kind, c.Name, c.Reason)
	}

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
