package reportapi

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"slices"
	"strings"
	"time"

	"bcm/api/notify"
	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/internal/bytesize"
	"bcm/internal/spreadsheet"
)

//go:embed report.html
var pageText string

var page = template.Must(template.New("report").Funcs(template.FuncMap{
	"size":  bytesize.Format,
	"count": fsm.FormatCount,
	"join":  strings.Join,
	"words": inWords,
	"time":  timeIn,
}).Parse(pageText))

func timeIn(zone string, t time.Time) string {
	rules, err := calendar.ZoneNamed(zone)
	if err != nil {
		return t.UTC().Format("2006-01-02 15:04 UTC")
	}

	return t.In(rules).Format("2006-01-02 15:04")
}

// htmlFile returns the report as one page without scripts or further files.
func htmlFile(r *Report) (notify.File, error) {
	var out bytes.Buffer
	err := page.Execute(&out, r)

	return notify.File{Name: "bcm-report-" + r.Month + ".html", Type: "text/html", Data: out.Bytes()}, err
}

// csvFile returns the figures of the report, with a row for each task and for each client without one.
func csvFile(r *Report) (notify.File, error) {
	rows := [][]string{strings.Fields(`month client task source schedule retention protection copies copies_wanted
		storages due manual good warning suspicious failed cancelled missed seconds new_bytes size growth
		drills_passed drills_failed restores downloads deleted
		longest_gap_days paused_days incomplete restores_good restores_failed server
		checks_passed checks_not_run check_restore_seconds unusable unusable_backups`)}

	listed := map[[2]string]bool{} // clients of servers whose tasks have rows; each backup must count once
	for _, t := range r.ServerTasks {
		listed[[2]string{t.Server, t.Client}] = true
	}

	for _, c := range r.Clients {
		server := ""
		if c.IsOfServer() {
			server = c.Origin
		}
		if listed[[2]string{server, c.Name}] {
			continue
		}

		if len(c.Tasks) == 0 {
			c.Tasks = []ReportTask{{}}
		}

		for _, t := range c.Tasks {
			var row []string
			for _, cell := range []any{
				r.Month, c.Name, t.Name, t.Source, t.Schedule, t.Retention, c.Status, c.Copies, c.CopiesWanted,
				strings.Join(c.Storages, ", "), t.Due, t.Manual, t.Good, t.Warning, t.Suspicious, t.Failed,
				t.Cancelled, t.Missed, t.Seconds, t.NewBytes, t.Size, t.Growth,
				t.DrillsPassed, t.DrillsFailed, t.Restores, t.Downloads, t.Deleted,
				t.LongestGap, t.PausedDays, t.Incomplete, t.RestoresGood, t.RestoresFailed, server,
				t.ChecksPassed, t.ChecksNotRun, t.CheckRestoreSeconds, len(t.Unusable), t.unusableIDs(),
			} {
				row = append(row, fmt.Sprint(cell))
			}

			rows = append(rows, row)
		}
	}

	for _, t := range r.ServerTasks {
		row := make([]string, len(rows[0]))
		for title, cell := range map[string]any{
			"month": r.Month, "client": t.Client, "task": t.Name, "server": t.Server,
			"good": t.Good, "warning": t.Warning, "failed": t.Failed, "protection": t.Status,
		} {
			row[slices.Index(rows[0], title)] = fmt.Sprint(cell)
		}

		rows = append(rows, row)
	}

	out := bytes.NewBufferString(spreadsheet.ByteOrderMark)
	err := spreadsheet.Write(out, rows)

	return notify.File{Name: "bcm-report-" + r.Month + ".csv", Type: "text/csv", Data: out.Bytes()}, err
}
