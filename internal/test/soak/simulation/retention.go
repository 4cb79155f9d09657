package simulation

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"bcm/internal/test/soak/choice"
)

// retention has the numbers of a task. Its rules follow docs/tasks/retention.md, and share no code with bcm.
type retention struct {
	Last    int `json:"last"`
	Hourly  int `json:"hourly"`
	Daily   int `json:"daily"`
	Weekly  int `json:"weekly"`
	Monthly int `json:"monthly"`
	Yearly  int `json:"yearly"`
}

const defaultLast = 3

// keeps reports whether the numbers keep a backup, given its start and those of all newer ones.
func (r retention) keeps(start time.Time, newer []time.Time) bool {
	if r == (retention{}) || len(newer) < r.Last || r.Last == 0 && len(newer) < defaultLast {
		return true
	}

	// The backup must be the newest of its period, and fewer than n periods with backups may follow.
	isAmong := func(n int, period func(time.Time) int) bool {
		later := map[int]bool{}
		for _, t := range newer {
			later[period(t.UTC())] = true
		}

		return len(later) < n && !later[period(start.UTC())]
	}

	// Truncate counts from a Monday.
	each := func(length time.Duration) func(time.Time) int {
		return func(t time.Time) int { return int(t.Truncate(length).Unix()) }
	}
	month := func(t time.Time) int { return 12*t.Year() + int(t.Month()) }

	return isAmong(r.Hourly, each(time.Hour)) || isAmong(r.Daily, each(day)) || isAmong(r.Weekly, each(7*day)) ||
		isAmong(r.Monthly, month) || isAmong(r.Yearly, time.Time.Year)
}

// reasonToStay says why the retention must have kept a backup since the last look, or returns "".
//
// The model doesn't see the order of events between two looks. So it counts each backup that may have
// been good meanwhile: a further backup never lengthens the life of another.
func (s *Simulation) reasonToStay(b *backup) string {
	var newer []time.Time
	lastWhole := len(b.leftOut) == 0
	for _, other := range s.backups {
		if other != b && other.source == b.source && other.counts && !other.StartedAt.Before(b.StartedAt) {
			newer = append(newer, other.StartedAt)
			lastWhole = lastWhole && len(other.leftOut) > 0
		}
	}

	drops := func(r retention) bool { return !r.keeps(b.StartedAt, newer) }

	switch {
	case b.protects():
		return "it is pinned or on hold"
	case time.Now().Before(b.sparedUntil):
		return "it was undeleted less than a week ago"
	case max(time.Since(b.StartedAt), time.Since(b.seenAt)) < day-clockTolerance:
		return "it is younger than a day"
	case lastWhole:
		return "it is the newest one that left nothing out"
	case !slices.ContainsFunc(b.source.retentions, drops):
		return fmt.Sprintf("the retention %+v keeps it: it began at %v, and newer ones at %v",
			b.source.retentions, b.StartedAt, newer)
	}

	return ""
}

var changeRetention = withItem("tasks", func(s *Simulation, r *choice.Source, t named) error {
	sometimes := func(rule string, most int) int {
		counts := make([]int, 2*most)
		for n := range most {
			counts = append(counts, n+1)
		}

		return choice.Of(r, rule, counts...)
	}

	next := retention{
		r.Number("last", 0, 3), sometimes("hourly", 3), sometimes("daily", 5),
		sometimes("weekly", 2), sometimes("monthly", 2), sometimes("yearly", 2),
	}

	src := s.sources[firstName(t.Name)]
	src.retentions = append(src.retentions, next)

	err := errors.Join(s.patch("tasks/"+t.ID, object{"retention": next}), s.observe())
	if err == nil {
		src.retentions = []retention{next}
	}

	return err
})
