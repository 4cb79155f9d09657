package notify

import (
	"fmt"
	"strings"
	"time"

	"bcm/api/alerttype"
	"bcm/fsm"
	"bcm/fsm/table"
)

// Protection summarises how well the clients are protected.
type Protection struct {
	Clients   int
	Protected int      // new and retired clients are neither protected nor a problem
	Problems  []string // a line for each client that needs attention, worst first
}

// summary says how many clients need attention, for the subject of the report.
func (p *Protection) summary() string {
	switch problems := len(p.Problems); {
	case p.Clients == 0:
		return "there are no clients"
	case problems == 0 && p.Protected < p.Clients:
		return fmt.Sprintf("%d of %s protected", p.Protected, fsm.Plural(p.Clients, "client"))
	case problems == 0 && p.Clients == 1:
		return "the client is protected"
	case problems == 0:
		return fmt.Sprintf("all %d clients are protected", p.Clients)
	case problems == 1:
		return fmt.Sprintf("1 of %s needs attention", fsm.Plural(p.Clients, "client"))
	default:
		return fmt.Sprintf("%d of %d clients need attention", problems, p.Clients)
	}
}

// dailyReport returns the daily report: a subject line, and which clients are not protected, what
// ran, what failed and what fills up.
func dailyReport(v *fsm.View, clients Protection, alerts []Alert, now time.Time) string {
	counts, failed := lastDayResults(v, now)
	var full, others []string
	for _, a := range alerts {
		switch {
		case a.Severity == fsm.SeverityNotice:
		case alerttype.Has(a.Kind, alerttype.Clients): // the section on the protection of the clients covers this alert
		case alerttype.Has(a.Kind, alerttype.Space):
			full = append(full, a.Text)
		default:
			others = append(others, a.Text)
		}
	}

	var b strings.Builder
	fmt.Fprintf(&b, "bcm: daily report: %s, %s failed\n\n", clients.summary(), fsm.Plural(counts[fsm.Failed], "backup"))
	writeSection(&b, "Clients that need attention", clients.Problems)
	writeSection(&b, "Nearly full", full)
	writeSection(&b, "Other alerts", others)
	writeSection(&b, "Failed backups", failed)
	endSection(&b)
	fmt.Fprintf(&b, "Backups in the last 24 hours: %d succeeded, %d with warnings, %d failed.\n",
		counts[fsm.Succeeded], counts[fsm.Warning], counts[fsm.Failed])

	return b.String()
}

// maxListed bounds the length of each list in a report.
const maxListed = 50

func writeSection(b *strings.Builder, title string, lines []string) {
	if len(lines) == 0 {
		return
	}

	endSection(b)
	fmt.Fprintf(b, "%s:\n", title)

	for _, line := range lines[:min(len(lines), maxListed)] {
		fmt.Fprintf(b, "- %s\n", line)
	}

	if more := len(lines) - maxListed; more > 0 {
		fmt.Fprintf(b, "- and %d more\n", more)
	}
}

// endSection ends a section with an empty line.
func endSection(b *strings.Builder) {
	if !strings.HasSuffix(b.String(), "\n\n") {
		b.WriteString("\n")
	}
}

type statusCounts map[fsm.Status]int

// lastDayResults counts the backups that ended in the last 24 hours, and lists those that failed.
func lastDayResults(v *fsm.View, now time.Time) (counts statusCounts, failed []string) {
	begin := table.At(now.Add(-24 * time.Hour))
	counts = make(statusCounts)
	for _, b := range v.Backups.Walk(table.ChangedIndex, true, nil) {
		if b.UpdatedAt < begin {
			break
		}

		result := b.Result()
		completed := result == fsm.Succeeded || result == fsm.Warning || result == fsm.Failed
		if b.FinishedAt < begin || !completed || b.IsUndo {
			continue
		}

		counts[result]++
		if result == fsm.Failed {
			failed = append(failed, fmt.Sprintf("%s: %s", backupLabel(v, b), b.Error))
		}
	}

	for m := range v.RemoteObjects.By("kind", string(fsm.ServerTask)) { // only the last run of each is known
		if m.Runs == nil || m.Runs.LastAt < begin {
			continue
		}

		counts[m.Runs.Last]++
		if m.Runs.Last == fsm.Failed {
			failed = append(failed, fmt.Sprintf("%s/%s: %s", v.NodeName(m.Server), m.Name, m.Runs.Failure.Message))
		}
	}

	return counts, failed
}

// backupLabel names the task of a backup, or else its client.
func backupLabel(v *fsm.View, b *fsm.Backup) string {
	if t, ok := v.Tasks.Get(b.Task); ok {
		return t.Name
	}
	if c, ok := v.Clients.Get(b.Client); ok {
		return c.Name
	}

	return b.ID
}
