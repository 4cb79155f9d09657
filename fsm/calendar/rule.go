package calendar

import (
	"fmt"
	"slices"
	"time"
)

// Rule is a rule of a calendar: on which days, and at which times of day. Empty fields
// don't restrict; without a day of the month and weekdays it holds every day.
type Rule struct {
	Weekdays []string `cbor:"weekdays,omitempty" json:"weekdays,omitempty"` // mon, tue, wed, thu, fri, sat, sun
	// only the 1st to 5th of these weekdays in a month; -1 is the last
	Nth int `cbor:"nth,omitempty" json:"nth,omitempty"`
	// of the month; -1 is the last; months without that day are skipped
	Day int      `cbor:"day,omitempty" json:"day,omitempty"`
	At  []string `cbor:"at" json:"at"` // times of day such as 02:30
}

// MaxRules bounds the rules of a calendar, and the times of each rule.
const MaxRules = 64

var weekdays = []string{"sun", "mon", "tue", "wed", "thu", "fri", "sat"}

// Weekdays returns the names of the days of a week in the order of [time.Weekday].
func Weekdays() []string { return slices.Clone(weekdays) }

// Check returns an error for an invalid rule.
func (r *Rule) Check() error {
	switch {
	case r.Day < -1 || r.Day > 31:
		return fmt.Errorf("a day of the month must lie between 1 and 31, or be -1 for the last; it is %d", r.Day)
	case r.Nth < -1 || r.Nth > 5:
		return fmt.Errorf("nth must lie between 1 and 5, or be -1 for the last; it is %d", r.Nth)
	case r.Nth != 0 && len(r.Weekdays) == 0:
		return fmt.Errorf("nth needs weekdays")
	case r.Day != 0 && len(r.Weekdays) > 0:
		return fmt.Errorf("a rule takes a day of the month or weekdays, not both")
	case len(r.At) == 0 || len(r.At) > MaxRules:
		return fmt.Errorf("a rule needs 1 to %d times of day, such as 02:30", MaxRules)
	}

	for _, d := range r.Weekdays {
		if !slices.Contains(weekdays, d) {
			return fmt.Errorf("%q is not one of mon, tue, wed, thu, fri, sat, sun", d)
		}
	}

	for _, at := range r.At {
		if _, err := TimeOfDay(at); err != nil {
			return fmt.Errorf("%q is not a time of day; an example is 02:30", at)
		}
	}

	return nil
}

// TimeOfDay parses a time such as 02:30.
func TimeOfDay(text string) (time.Duration, error) {
	t, err := time.Parse("15:04", text)
	if err == nil && len(text) != len("15:04") {
		return 0, fmt.Errorf("%q is not a time of day; an example is 02:30", text)
	}
	return time.Duration(t.Hour())*time.Hour + time.Duration(t.Minute())*time.Minute, err
}

// matchesDay reports whether the rule selects a day.
func (r *Rule) matchesDay(day time.Time) bool {
	ends := day.AddDate(0, 0, 1).Month() != day.Month()
	switch {
	case r.Day == -1:
		return ends
	case r.Day != 0:
		return day.Day() == r.Day
	case len(r.Weekdays) == 0:
		return true
	case !slices.Contains(r.Weekdays, weekdays[day.Weekday()]):
		return false
	case r.Nth == -1:
		return day.AddDate(0, 0, 7).Month() != day.Month()
	}

	return r.Nth == 0 || (day.Day()-1)/7+1 == r.Nth
}

// rules is a calendar as a [cron.Schedule] in wall-clock time.
type rules []Rule

// Next returns the first moment after t that matches a rule. The longest gap is eight
// years, between two 29ths of February.
func (rs rules) Next(t time.Time) time.Time {
	day := time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, time.UTC)
	for range 9 * 366 {
		var first time.Time
		for i := range rs {
			if !rs[i].matchesDay(day) {
				continue
			}

			for _, text := range rs[i].At {
				at, err := TimeOfDay(text)
				slot := day.Add(at)
				if err == nil && slot.After(t) && (first.IsZero() || slot.Before(first)) {
					first = slot
				}
			}
		}

		if !first.IsZero() {
			return first
		}

		day = day.AddDate(0, 0, 1)
	}

	return time.Time{}
}
