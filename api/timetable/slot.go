package timetable

import (
	"time"

	"bcm/api/problem"
	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/catalog"
)

// Next returns the next time after now at which a schedule starts tasks, or nil if there
// is none.
func Next(s *catalog.Schedule, now time.Time) *time.Time { return NextFunc(s)(now) }

// NextFunc returns a function that answers like [Next], and parses the schedule only once.
func NextFunc(s *catalog.Schedule) func(now time.Time) *time.Time {
	slots, err := s.Slots()
	if err != nil || !s.Enabled || s.Zone == "" { // the zone is empty if a server does not report it
		return func(time.Time) *time.Time { return nil }
	}

	return func(now time.Time) *time.Time {
		if s.PausedAt(fsm.At(now)) {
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
