package command

import (
	"fmt"
	"io"
	"slices"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
	"bcm/internal/advice"
)

// deletedBackups returns the total, such as "26 backups now, and 2 later". when says when the first ones go.
func deletedBackups(deletes []client.Deletion, when string) string {
	var first, later int64
	for _, d := range deletes {
		first, later = first+d.Backups, later+format.Value(d.Later)
	}

	switch {
	case later == 0:
		return format.Plural(first, "backup") + when
	case first == 0:
		return format.Plural(later, "backup") + " later"
	}

	return fmt.Sprintf("%s%s, and %d later", format.Plural(first, "backup"), when, later)
}

// ApprovalReason returns why a change needs approval, and how many backups it deletes.
func ApprovalReason(a client.Approval) string {
	if a.Deletes == nil {
		return a.Reason
	}
	return a.Reason + ", which deletes " + deletedBackups(*a.Deletes, "")
}

// printDeletions says what a change that was made deletes, and how to undo that.
func printDeletions(w io.Writer, deletes []client.Deletion) {
	if len(deletes) == 0 {
		return
	}

	fmt.Fprintf(w, "the retention deletes %s; if that is a mistake, correct it, then run:\n",
		deletedBackups(deletes, ""))

	var lines []string
	for _, d := range deletes {
		line := "--task " + advice.Quote(d.Task)
		if d.Change != nil {
			line = "--change " + *d.Change
		}

		if !slices.Contains(lines, line) {
			lines = append(lines, line)
			fmt.Fprintln(w, "  bcm backup undelete", format.Line(line))
		}
	}
}
