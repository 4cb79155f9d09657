package sesamsim

import (
	"iter"
	"slices"
	"strings"
	"time"

	"bcm/internal/test/sesamsim/table"
)

// maxCatchUp limits the starts of one schedule after a leap of the clock.
const maxCatchUp = 31

// weekdayFields are the members of a schedule, by [time.Weekday].
var weekdayFields = []string{"su", "mo", "tu", "we", "th", "fr", "sa"}

// dueTimes returns the latest times in (from, to] at which a schedule fires, newest first.
//
// Assumption: a schedule fires every pCount periods, counted from its startDate, at its startTime.
// Only DAILY and WEEKLY are known names of periods, so the first three letters decide.
func dueTimes(t *table.Tx, schedule table.Row, from, to time.Time) (due []time.Time) {
	first := time.Date(2001, 1, 1, 0, 0, 0, 0, t.Zone) // a Monday
	if schedule["startDate"] != nil {
		first = t.TimeOf(schedule["startDate"])
	}

	first = startOn(schedule, first)
	last := to.In(t.Zone)
	if schedule["endDate"] != nil && schedule.Int("endDate") < last.UnixMilli() {
		last = t.TimeOf(schedule["endDate"])
	}

	for at := range candidateTimes(schedule, first, last) {
		if !at.After(from) || at.Before(first) || len(due) == maxCatchUp {
			break
		}
		if !at.After(last) && firesOn(schedule, first, at) {
			due = append(due, at)
		}
	}

	return due
}

// periodOf returns the first three letters of a schedule's period, and the number of periods.
func periodOf(schedule table.Row) (unit string, count int) {
	base := strings.ToUpper(strings.TrimPrefix(schedule.Text("pBase"), otherPeriod))
	return base[:min(3, len(base))], int(min(max(1, schedule.Int("pCount")), 1_000_000))
}

// startOn returns the start time of a schedule on a day.
func startOn(schedule table.Row, day time.Time) time.Time {
	seconds := int(schedule.Int("startTime") / 1000 % 86400)
	return time.Date(day.Year(), day.Month(), day.Day(), 0, 0, seconds, 0, day.Location())
}

// candidateTimes returns the times at which a schedule may fire, backwards from the day of last.
func candidateTimes(schedule table.Row, first, last time.Time) iter.Seq[time.Time] {
	unit, count := periodOf(schedule)
	step := map[string]time.Duration{"MIN": time.Minute, "HOU": time.Hour}[unit] * time.Duration(count)

	return func(yield func(time.Time) bool) {
		for back := 0; ; back++ {
			at := startOn(schedule, last.AddDate(0, 0, -back))
			if step > 0 {
				at = first.Add(last.Sub(first).Truncate(step) - time.Duration(back)*step)
			}
			if !yield(at) {
				return
			}
		}
	}
}

// firesOn reports whether a schedule that began at first fires on a day.
func firesOn(schedule table.Row, first, day time.Time) bool {
	days := dayNumber(day) - dayNumber(first)
	weeks := (days + (int(first.Weekday())+6)%7) / 7 // a week begins on Monday
	months := (day.Year()-first.Year())*12 + int(day.Month()-first.Month())
	monthLength := time.Date(day.Year(), day.Month()+1, 0, 0, 0, 0, 0, time.UTC).Day()
	onMonthDay := day.Day() == min(first.Day(), monthLength)
	hasWeekdays := slices.ContainsFunc(weekdayFields, schedule.Bool)
	onWeekday := !hasWeekdays || schedule.Bool(weekdayFields[day.Weekday()])

	switch unit, count := periodOf(schedule); unit {
	case "MIN", "HOU":
		return onWeekday
	case "DAI", "DAY":
		return days%count == 0 && onWeekday
	case "WEE":
		return weeks%count == 0 && onWeekday && (hasWeekdays || days%7 == 0)
	case "MON":
		return months%count == 0 && onMonthDay
	case "YEA":
		return months%(12*count) == 0 && onMonthDay
	case "CAL":
		dates, _ := schedule["dates"].([]any)
		return slices.Contains(dates, any(day.Format(time.DateOnly)))
	}

	return days == 0
}

// dayNumber counts calendar days, whatever their length is.
func dayNumber(at time.Time) int {
	return int(time.Date(at.Year(), at.Month(), at.Day(), 0, 0, 0, 0, time.UTC).Unix() / 86400)
}
