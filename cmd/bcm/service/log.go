package service

import (
	"io"
	"regexp"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/cmd/bcm/config"
	"bcm/internal/logdedup"
)

// reminderInterval is the interval at which a persistent warning is logged again.
const reminderInterval = time.Hour

// logFilter limits repeated warnings and errors in the log: each is written once, and then
// once an hour while it persists. Otherwise, a loop that retries every second would fill
// the log. At level debug, everything is written.
type logFilter struct {
	io.Writer
	journal    bool // the writer is systemd's journal
	unfiltered func() bool
	repeats    *logdedup.Repeats // by the line's text
}

func newLogFilter(out io.Writer) *logFilter {
	return &logFilter{
		Writer:     out,
		journal:    isJournal(out),
		unfiltered: func() bool { return false },
		repeats:    logdedup.NewRepeats(reminderInterval),
	}
}

// variableParts matches the parts that differ between repeated messages: times, durations and
// source ports.
var variableParts = regexp.MustCompile(
	`\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-][\d:]+)|:\d+->|\b(\d+(\.\d+)?(h|ms|m|s|µs|ns))+\b`)

// LevelWrite implements [hclog.LevelWriter], which receives whole lines.
func (r *logFilter) LevelWrite(level hclog.Level, line []byte) (int, error) {
	if level >= hclog.Warn && !r.unfiltered() {
		if _, due := r.repeats.Due(variableParts.ReplaceAllString(string(line), ""), time.Now()); !due {
			return len(line), nil
		}
	}

	if r.journal {
		return journal{r.Writer, priority(level)}.Write(line)
	}

	return r.Write(line)
}

// NewLog returns the logger of the process, which writes to the given writer.
func NewLog(c config.Config, to io.Writer) hclog.Logger {
	out := newLogFilter(to)
	log := hclog.NewInterceptLogger(&hclog.LoggerOptions{
		Name:        c.Name,
		Level:       hclog.LevelFromString(c.LogLevel),
		JSONFormat:  c.LogJSON,
		Output:      out,
		DisableTime: out.journal && !c.LogJSON, // the journal shows its own time
	})

	out.unfiltered = log.IsDebug
	return log
}
