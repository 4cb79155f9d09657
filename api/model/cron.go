package model

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/robfig/cron/v3"

	"bcm/api/problem"
	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/table"
)

// NormaliseCron returns a cron expression in a form that all versions of the managers understand.
// It refuses expressions that are invalid, never come due or contain a time zone.
func NormaliseCron(text string) (string, error) {
	if strings.Contains(text, "TZ=") {
		return "", problem.Invalid("cron", "%q contains a time zone; use the field zone for it", text)
	}

	expression := strings.TrimSpace(text)
	if strings.HasPrefix(expression, "@") {
		expression = strings.ToLower(expression)
	}
	if expression == "@reboot" {
		return "", problem.Invalid("cron", "@reboot is not supported; use a time such as @daily or 30 2 * * *")
	}

	if fields := strings.Fields(expression); len(fields) == 5 {
		if weekdays := normaliseSunday(fields[4]); weekdays != fields[4] {
			fields[4] = weekdays
			expression = strings.Join(fields, " ")
		}
	}

	slots, err := cron.ParseStandard(expression)
	if err != nil {
		return "", problem.Invalid("cron", "%q cannot be read: %s; an example is 30 2 * * *",
			text, explainCron(expression, err))
	}

	leapYear := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
	if slots.Next(leapYear).IsZero() {
		return "", problem.Invalid("cron", "%q never runs: none of its months has such a day", text)
	}

	return expression, nil
}

// explainCron returns why an expression is invalid, with advice for the syntax of other schedulers.
func explainCron(expression string, err error) string {
	fields := strings.Fields(expression)

	switch {
	case strings.HasPrefix(expression, "@"):
		return "write one of @hourly, @daily, @weekly, @monthly, @yearly and @every 6h, without a user or a command"
	case len(fields) < 5 && strings.Contains(expression, ":"):
		return "cron has five fields, and the minute comes first; for days and a time of day, use a calendar (--on)"
	case len(fields) != 5:
		return "write five fields (minute, hour, day, month, weekday), without seconds, a year, a user or a command"
	case strings.ContainsAny(fields[2], "LW") || strings.ContainsAny(fields[4], "L#"):
		return "L, W and # are not supported; for 'last day' or 'first fri', use a calendar (--on)"
	case strings.Contains(err.Error(), "beyond end of range"):
		return "a range must ascend; split one that wraps around, as in 22-23,0-4"
	}

	return err.Error()
}

// normaliseSunday rewrites a field of weekdays so that Sunday is 0. Cron also permits 7, and Sunday
// at the end of a range.
func normaliseSunday(field string) string {
	parts := strings.Split(field, ",")
	for i, part := range parts {
		days, stepText, stepped := strings.Cut(part, "/")
		from, to, isRange := strings.Cut(days, "-")
		first, last := weekday(from), weekday(to)
		if !isRange {
			last = first
		}
		if isRange && last == 0 && first > 0 {
			last = 7
		}

		step := 1
		if stepped {
			step, _ = strconv.Atoi(stepText)
		}
		if first < 0 || last != 7 || step < 1 {
			continue
		}

		var all []string
		for day := first; day <= last; day += step {
			if text := strconv.Itoa(day % 7); !slices.Contains(all, text) {
				all = append(all, text)
			}
		}

		parts[i] = strings.Join(all, ",")
	}

	return strings.Join(parts, ",")
}

// weekday returns the number of a weekday in cron syntax, 0 to 7 or sun to sat, or -1 if it is
// invalid.
func weekday(text string) int {
	n, err := strconv.Atoi(text)
	if err == nil && n >= 0 && n <= 7 {
		return n
	}
	return slices.Index([]string{"sun", "mon", "tue", "wed", "thu", "fri", "sat"}, strings.ToLower(text))
}

// NextSlot returns the next time after now at which a schedule starts tasks, or nil if there
// is none.
func NextSlot(s *fsm.Schedule, now time.Time) *time.Time { return NextSlotFunc(s)(now) }

// NextSlotFunc returns a function that answers like [NextSlot], and parses the schedule only once.
func NextSlotFunc(s *fsm.Schedule) func(now time.Time) *time.Time {
	slots, err := s.Slots()
	if err != nil || !s.Enabled || s.Zone == "" { // the zone is empty if a server does not report it
		return func(time.Time) *time.Time { return nil }
	}

	return func(now time.Time) *time.Time {
		if s.PausedAt(table.At(now)) {
			if s.PausedUntil == 0 {
				return nil
			}
			now = (s.PausedUntil - 1).Time()
		}

		next := slots.Next(now)
		if next.IsZero() {
			return nil
		}

		return &next
	}
}

// CheckZone returns an error if a time zone is unknown, or differs between managers.
func CheckZone(s string) error {
	if s == "Local" {
		return problem.Invalid("zone",
			"must be a named time zone such as Europe/Berlin, because managers may be in different ones")
	}
	if _, err := calendar.ZoneNamed(s); err != nil {
		return problem.Invalid("zone", "%q is not a known time zone; an example is Europe/Berlin", s)
	}

	return nil
}
