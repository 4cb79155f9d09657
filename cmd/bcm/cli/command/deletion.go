package command

import (
	"fmt"
	"io"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
	"bcm/internal/textfile"
)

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
	for _, d := range deletes {
		fmt.Fprintln(w, "  bcm backup undelete --task", format.Line(textfile.ShellWord(d.Task)))
	}
}
