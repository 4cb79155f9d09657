package calendar

import (
	"fmt"
	"sort"
	"strings"
	"time"

	"github.com/robfig/cron/v3"
)

// Slots are the times at which a schedule starts its tasks, in its time zone. Daylight saving
// neither skips nor doubles a slot. A time of day that is skipped in spring becomes the first
// moment after the gap. A time that occurs twice in autumn counts only the first time. A schedule
// that runs every hour instead follows elapsed time: it runs whenever the clock shows its minute.
type Slots struct {
	spec          cron.Schedule
	zone          *time.Location
	every         time.Duration // of @every; 0 otherwise
	usesWallClock bool          // slots are computed in wall-clock time
}

// Zone returns the time zone of the schedule.
func (s *Slots) Zone() *time.Location { return s.zone }

// allHours are the bits of the hours in a [cron.SpecSchedule].
const allHours = 1<<24 - 1

// anyDay is set in the days of a [cron.SpecSchedule] that are not restricted. With it, the
// day of the month and the weekday both have to match.
const anyDay = 1 << 63

// HasDaySteps reports whether a cron expression selects days with a step, such as */2.
func HasDaySteps(expression string) bool {
	fields := strings.Fields(expression)
	return len(fields) == 5 && (strings.HasPrefix(fields[2], "*/") || strings.HasPrefix(fields[4], "*/"))
}

// New parses the times of a schedule: a cron expression or, without one, the rules of a
// calendar. With bothDays, the day of the month and the weekday of a cron expression both have
// to match.
func New(expression string, calendar []Rule, zone string, bothDays bool) (*Slots, error) {
	at, err := ZoneNamed(zone)
	if err != nil {
		return nil, fmt.Errorf("zone %q: %w", zone, err)
	}

	if len(calendar) > 0 {
		return &Slots{
			spec:          rules(calendar),
			zone:          at,
			usesWallClock: true,
		}, nil
	}

	spec, err := cron.ParseStandard(expression)
	if err != nil {
		return nil, fmt.Errorf("cron %q cannot be read: %w; an example is 30 2 * * *", expression, err)
	}

	slots := &Slots{spec: spec, zone: at}
	switch spec := spec.(type) {
	case cron.ConstantDelaySchedule:
		slots.every = spec.Delay
	case *cron.SpecSchedule: // it computes in the time zone of its argument
		slots.usesWallClock = spec.Hour&allHours != allHours
		if bothDays {
			spec.Dom |= anyDay
		}
	}

	return slots, nil
}

// LastForTask returns the last slot up to now for a task with that previous slot. The slots of
// an interval (@every) are counted from the previous one.
func (s *Slots) LastForTask(previous, now time.Time) time.Time {
	if s.every == 0 {
		return s.Last(now)
	}
	return previous.Add(max(0, now.Sub(previous)/s.every) * s.every)
}

// SameForAllTasks reports whether the slots are the same for all tasks.
func (s *Slots) SameForAllTasks() bool { return s.every == 0 }

// Next returns the first slot after t, zero when there is none.
func (s *Slots) Next(t time.Time) time.Time {
	if !s.usesWallClock {
		return s.spec.Next(t.In(s.zone)).UTC()
	}

	local := t.In(s.zone)
	_, offset := local.Zone()

	// Compute in wall-clock time written as UTC, which has no gaps.
	for wall := t.UTC().Add(time.Duration(offset) * time.Second); ; {
		if wall = s.spec.Next(wall); wall.IsZero() {
			return time.Time{}
		}
		if slot := s.firstInstant(wall); slot.After(t) {
			return slot
		}
	}
}

// firstInstant returns the first moment at which the wall clock shows that time or a later
// one.
func (s *Slots) firstInstant(wall time.Time) time.Time {
	at := wall.Add(-26 * time.Hour).In(s.zone) // earlier than wall in every time zone
	for {
		begin, end := at.ZoneBounds()
		_, offset := at.Zone()
		slot := wall.Add(-time.Duration(offset) * time.Second)
		switch {
		case !begin.IsZero() && slot.Before(begin):
			return begin.UTC()
		case end.IsZero() || slot.Before(end):
			return slot.UTC()
		}

		at = end
	}
}

// maxLookback is how far back Last looks for a slot.
const maxLookback = 9 * 366 * 24 * time.Hour

// Last returns the last slot up to now, zero when there is none. It searches by bisection:
// the later the search for the next slot begins, the later is the slot that it finds.
func (s *Slots) Last(now time.Time) time.Time {
	found := func(seconds int) (time.Time, bool) {
		t := s.Next(now.Add(-time.Duration(seconds) * time.Second))
		return t, !t.IsZero() && !t.After(now)
	}

	near, far := 0, 60
	for {
		if _, ok := found(far); ok {
			break
		}
		if far > int(maxLookback/time.Second) {
			return time.Time{}
		}

		near, far = far, 2*far
	}

	back := near + sort.Search(far-near, func(n int) bool {
		_, ok := found(near + n)
		return ok
	})

	last, _ := found(back)
	return last
}
