package notify

import (
	"fmt"
	"strings"
	"sync"
	"time"

	"bcm/internal/advice"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// MonthlyReport is the report of a month.
type MonthlyReport struct {
	Summary  string   // in one line
	Problems []string // a line for each task or client with bad news
	Files    []File   // with the whole report
}

// File is an attachment.
type File struct {
	Name, Type string
	Data       []byte
}

// monthlyDelay is how long after the end of a month its report is sent. By then, the backups that were due in
// its last night have ended or were recorded as missed.
const monthlyDelay = 6 * time.Hour

// dueMonthlyReports returns the changes that queue the reports of the last month.
func (n *Notifier) dueMonthlyReports(v *fsm.View, now time.Time) (changes []*command.QueueNotifications, _ error) {
	zone := v.Zone()
	year, month, _ := zone.Local(table.At(now)).Add(-monthlyDelay).Date()
	end := time.Date(year, month, 1, 0, 0, 0, 0, time.UTC)
	name := end.AddDate(0, -1, 0).Format(fsm.MonthLayout)
	report := sync.OnceValues(func() (MonthlyReport, error) { return n.cfg.Monthly(v, name) })

	for r := range v.Receivers.All() {
		if !r.Enabled || !r.Rule.Monthly || !zone.Local(r.MonthlyAt).Before(end.Add(monthlyDelay)) {
			continue
		}

		monthly, err := report()
		if err != nil {
			return nil, fmt.Errorf("monthly report: %w", err)
		}

		changes = append(changes, queueCommand(fsm.NewNotification{
			ID:       n.cfg.NewID(),
			Receiver: r.ID,
			Type:     fsm.ReportNotification,
			Report:   monthly.text(name),
			Month:    name,
		}))
	}

	return changes, nil
}

// text returns a subject line and the text of the message.
func (m MonthlyReport) text(month string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "bcm: report of %s: %s\n\n", month, m.Summary)
	writeSection(&b, "Tasks with failed or missed backups", m.Problems)
	endSection(&b)
	fmt.Fprintf(&b, "The whole report: bcm report --month %s\n", advice.Quote(month))

	return b.String()
}

// monthlyFiles returns the attachments of a report. They are too large to be queued in the state.
func (c *Config) monthlyFiles(v *fsm.View, month string) ([]File, error) {
	report, err := c.Monthly(v, month)
	return report.Files, err
}
