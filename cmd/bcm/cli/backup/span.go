package backup

import (
	"strings"
	"time"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
)

// SpansText lists the times to which a database can be restored, one span a line, as --until takes them.
func SpansText(spans *[]client.Span) string {
	var lines []string
	for _, s := range format.Value(spans) {
		layout, from := time.DateTime, s.From.Add(time.Second-1).Truncate(time.Second)
		if from.After(s.To) {
			layout, from = time.DateTime+".000000", s.From
		}

		lines = append(lines, from.Local().Format(layout)+" to "+s.To.Local().Format(layout+" (MST)"))
	}

	return strings.Join(lines, "\n")
}

func lostTimesWarning(b client.Backup) string {
	if b.OnlyCovers == nil {
		return ""
	}
	return "No other backup can restore the database to these times: " + SpansText(b.OnlyCovers)
}
