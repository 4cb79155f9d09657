package sesam

import (
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// minRhythmDays is the number of days with a success below which a person may just have tried a task.
const minRhythmDays = 3

const week = 7 * fsm.Day

// usualInterval returns the time between the successes of the last five weeks that no schedule has started, or 0 if
// there are too few. The runs are sorted.
func usualInterval(runs []run) time.Duration {
	var newest, later, scheduled table.Time
	var pauses []time.Duration
	days := make(map[time.Time]bool)

	for _, r := range slices.Backward(runs) {
		if !isGood(r.status) || r.copyOf != "" {
			continue
		}
		if r.isScheduled {
			scheduled = max(scheduled, r.at)
			continue
		}

		isOld := newest.Sub(r.at) > fsm.RecentSuccess && len(days) >= minRhythmDays
		pause := later.Sub(r.at)
		isBeforeABreak := len(pauses) > 0 && pause > fsm.RecentSuccess && pause > 2*slices.Max(pauses)
		if isOld || isBeforeABreak || scheduled.Sub(r.at) > fsm.RecentSuccess {
			break
		}
		if later != 0 {
			pauses = append(pauses, pause)
		}

		newest, later = max(newest, r.at), r.at
		days[r.at.Time().UTC().Truncate(fsm.Day)] = true
	}

	if len(days) < minRhythmDays {
		return 0
	}

	return max(recurringPause(pauses).Round(time.Hour), time.Hour)
}

// recurringPause returns the longest of at least two pauses that is part of a rhythm. A weekend comes about every week,
// and an outage doesn't: five weeks of workdays give three days, and five weeks with three outages one day.
func recurringPause(pauses []time.Duration) time.Duration {
	slices.Sort(pauses)
	longest := max(week, 2*pauses[len(pauses)/2])
	pauses = slices.DeleteFunc(pauses, func(pause time.Duration) bool { return pause > longest })

	var span time.Duration
	for _, pause := range pauses {
		span += pause
	}

	recurrences := max(2, int(span/week)-1)
	median := (len(pauses) - 1) / 2

	return pauses[max(len(pauses)-recurrences, median)]
}
