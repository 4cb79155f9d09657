package sesam

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/sesamdoc"
	"bcm/fsm/table"
)

const (
	maxResults  = 500 // newest results kept per server
	pauseFactor = 20  // pause between reads, as a multiple of their duration
	maxPause    = 10 * time.Minute
)

// resultsPause returns how long to wait before reading results again, given when the last read
// started.
func resultsPause(begun time.Time) time.Duration {
	return min(pauseFactor*time.Since(begun), maxPause)
}

// maxClockOffset is how wrong the clock of a server may be. Beyond that, the age of its backups is unknown.
const maxClockOffset = time.Hour

// readResults reads the runs of all tasks, and returns the newest results. It uses no filter: none is documented, and
// a misunderstood one would hide results.
func readResults(ctx context.Context, c *rest.Client, s *serverState) ([]fsm.Observed, error) {
	newest := make(map[bool][]datedResult) // those of disabled tasks apart, so that a moved client keeps its old ones
	meter := rest.MeterOf(ctx)
	s.runs = make(map[string][]run)
	withoutTask := 0

	err := c.ForEach(ctx, rest.PathV2+"backups", nil, func(o rest.Object) {
		task, r := o.Name("task"), runOf(o)
		switch {
		case savesetOf(o) == "" || reportedState(o) == "" || r.at == 0 && r.status != fsm.Queued:
			meter.Skipped++
			return
		case r.copyOf != "" && task != "":
			s.runs[task] = append(s.runs[task], r)
			return
		case !isBackup(o):
			return
		case task == "":
			withoutTask++
		case r.at != 0 && stateOf(reportedState(o)) != "":
			s.runs[task] = append(s.runs[task], r)
		}

		part := s.isDisabled[task]
		newest[part] = append(newest[part], datedResult{o, timeOf(o, "startTime")})
		if len(newest[part]) == 2*maxResults {
			newest[part] = newestResults(newest[part])
		}
	})

	if len(s.runs) == 0 {
		meter.Skipped += withoutTask
	}
	if err == nil && meter.ClockOffset.Abs() > maxClockOffset {
		err = fmt.Errorf("the server's clock is wrong by %s, so the age of its backups is unknown",
			fsm.Plural(int(meter.ClockOffset.Abs().Round(time.Hour).Hours()), "hour"))
	}

	var all []fsm.Observed
	for _, r := range append(newestResults(newest[false]), newestResults(newest[true])...) {
		all = append(all, withDocument(r.Object, observedResult(r.Object)))
	}

	return all, err
}

// The members of results are a guess: they are named like the columns of the server's database.

func savesetOf(result rest.Object) string {
	return cmp.Or(result.Text("savesetId"), result.Name("saveset"))
}

func clientIDOf(result rest.Object) string {
	return cmp.Or(result.Text("clientId"), result.Object("client").Text("id"))
}

// isBackup is false for the parts of a backup, its copies, and other work of the server.
func isBackup(result rest.Object) bool {
	return result.Bool("isBackup", true) && !isSubtask(result) && result.Name("copyFrom") == ""
}

func isSubtask(result rest.Object) bool {
	return result.Text("subtaskFlag") != "" && result.Bool("subtaskFlag", true)
}

// expiryOf returns the end of a result's retention, or 0. Of a date, it takes the beginning in UTC.
func expiryOf(result rest.Object) table.Time {
	day, err := time.Parse(time.DateOnly, result.Text("eol"))
	if err != nil {
		return timeOf(result, "eol")
	}

	return timeOf(rest.Object{"eol": float64(day.UnixMilli())}, "eol")
}

// timeOf returns a time in milliseconds or by RFC 3339, or 0 if it is neither.
func timeOf(o rest.Object, member string) table.Time {
	const year1990 = 631_152_000_000 // a smaller number has another unit

	ms := o.Number(member)
	if ms == 0 {
		t, _ := time.Parse(time.RFC3339, o.Text(member)) // the zero time is too early
		ms = t.UnixMilli()
	}
	if ms < year1990 || ms > math.MaxInt64/1_000_000 {
		return 0
	}

	return table.Time(ms) * 1_000_000
}

func runOf(o rest.Object) run {
	r := run{saveset: savesetOf(o), at: timeOf(o, "startTime"), status: statusOf(o)}
	r.client, r.clientID = o.Name("client"), clientIDOf(o)
	r.level, r.pool = sesamdoc.LevelOf(o.Level()), o.Name("mediaPool")
	r.expiresAt, r.isScheduled = expiryOf(o), o.Name("schedule") != ""
	if !isSubtask(o) {
		r.copyOf = o.Name("copyFrom")
	}

	if r.status != fsm.Running && r.status != fsm.Queued {
		r.at = max(r.at, timeOf(o, "stopTime"))
	}

	if isFailure(r.status) {
		r.message = fsm.Truncate(observedResult(o).Facts.Comment, fsm.MaxMessage)
	}
	if isGood(r.status) && r.level == fsm.Full {
		if bytes := bytesOf(o.Text("dataSize"), 1); bytes >= 0 {
			r.full = fsm.FullRun{At: r.at, Saveset: savesetOf(o), Bytes: bytes}
		}
	}

	return r
}

// observedResult converts a result of a server.
func observedResult(o rest.Object) fsm.Observed {
	r := fsm.Observed{
		Name:     savesetOf(o),
		Remote:   savesetOf(o),
		Parent:   o.Name("task"),
		ClientID: clientIDOf(o),
		At:       timeOf(o, "startTime"),
		State:    string(statusOf(o)),
		Facts:    fsm.Facts{Enabled: true, Comment: o.Text("msg")},
	}
	if statusOf(o) == unknownState {
		r.Facts.Comment = unknownStateMessage(o)
	}

	return r
}

// unknownStateMessage explains why a result that hasn't failed is no success either.
func unknownStateMessage(result rest.Object) string {
	text := fmt.Sprintf("the server reports the state %q, which does not count as success", reportedState(result))
	if message := result.Text("msg"); message != "" {
		text += ": " + message
	}
	return text
}

type datedResult struct {
	rest.Object
	at table.Time
}

func newestResults(all []datedResult) []datedResult {
	slices.SortFunc(all, func(a, b datedResult) int {
		if a.at != b.at {
			return cmp.Compare(b.at, a.at)
		}
		return cmp.Compare(savesetOf(b.Object), savesetOf(a.Object))
	})

	return all[:min(len(all), maxResults)]
}
