package command

import (
	"fmt"
	"io"
	"slices"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
	"bcm/internal/textfile"
)

const afterSuspicion = " once the newest backup is no longer suspicious"

func countBackups(deletes []client.Deletion) (n int) {
	for _, d := range deletes {
		n += int(d.Backups)
	}
	return n
}

// ApprovalReason returns why a change needs approval, and how many backups it deletes.
func ApprovalReason(a client.Approval) string {
	if a.Deletes == nil {
		return a.Reason
	}
	return a.Reason + ", which deletes " + format.Plural(countBackups(*a.Deletes), "backup")
}

// printDeletions says what a change that was made deletes, and how to undo that.
func printDeletions(w io.Writer, deletes []client.Deletion) {
	if len(deletes) == 0 {
		return
	}

	fmt.Fprintf(w, "the retention deletes %s; if that is a mistake, correct it, then run:\n",
		format.Plural(countBackups(deletes), "backup"))

	var lines []string
	for _, d := range deletes {
		line := "--task " + textfile.ShellWord(d.Task)
		if d.Change != nil {
			line = "--change " + *d.Change
		}
		if format.Value(d.Postponed) {
			line += " # they go" + afterSuspicion
		}

		if !slices.Contains(lines, line) {
			lines = append(lines, line)
			fmt.Fprintln(w, "  bcm backup undelete", format.Line(line))
		}
	}
}
