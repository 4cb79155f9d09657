package sesam

import (
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// minRhythmDays is the number of days with a success below which a person may just have tried a task.
const minRhythmDays = 3

// usualInterval returns the time between the successes that no schedule has started, or 0 if there are too few. It is
// the second longest pause of the last five weeks: a weekend recurs, and an outage doesn't. The runs are sorted.
func usualInterval(runs []run) time.Duration {
	var newest, later table.Time
	var pauses []time.Duration
	days := make(map[time.Time]bool)

	for _, r := range slices.Backward(runs) {
		if !isGood(r.status) || r.copyOf != "" || r.isScheduled {
			continue
		}
		if newest.Sub(r.at) > fsm.RecentSuccess && len(days) >= minRhythmDays {
			break
		}
		if later != 0 {
			pauses = append(pauses, later.Sub(r.at))
		}

		newest, later = max(newest, r.at), r.at
		days[r.at.Time().UTC().Truncate(fsm.Day)] = true
	}

	if len(days) < minRhythmDays {
		return 0
	}

	slices.Sort(pauses)
	return max(pauses[len(pauses)-2].Round(time.Hour), time.Hour)
}
