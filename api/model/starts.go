package model

import (
	"cmp"
	"time"

	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/table"
)

// NextStart returns when the schedule of a task starts it next, or nil. The jitter may put that after the slot.
func NextStart(v *fsm.View, t *fsm.Task, now time.Time) *time.Time {
	s, ok := v.Schedules.Get(t.Schedule)
	if !ok || !t.Enabled {
		return nil
	}

	slot := NextSlot(s, now)
	if slot == nil {
		return nil
	}
	if first, runs := StartsOf(s, now, *slot)(t); runs > 0 {
		return &first
	}

	return NextSlot(s, *slot)
}

// StartsOf returns a function that says when a schedule first starts a task in a period, and how often.
func StartsOf(s *fsm.Schedule, now, end time.Time) func(*fsm.Task) (first time.Time, runs int) {
	slots, err := s.Slots()
	isPausedIndefinitely := s.Paused && s.PausedUntil == 0
	if err != nil || !s.Enabled || isPausedIndefinitely {
		return func(*fsm.Task) (time.Time, int) { return time.Time{}, 0 }
	}

	// The jitter may still delay a slot that has passed.
	begin := max(table.At(now.Add(-s.Jitter)), s.PausedUntil-1).Time()
	shared := SlotsBetween(slots, begin, end)

	return func(t *fsm.Task) (time.Time, int) {
		times := shared
		if !slots.SameForAllTasks() {
			last := cmp.Or(table.At(slots.LastForTask(t.LastSlot.Time(), begin)), t.LastSlot)
			times = SlotsBetween(slots, last.Time(), end)
		}

		for i, slot := range times {
			start := slot.Add(s.Delay(t.ID, table.At(slot)))
			if table.At(slot) > t.LastSlot && start.After(now) {
				return start, len(times) - i
			}
		}

		return time.Time{}, 0
	}
}

// SlotsBetween returns the slots after one time, up to another.
func SlotsBetween(slots *calendar.Slots, after, end time.Time) (all []time.Time) {
	for at := slots.Next(after); !at.IsZero() && !at.After(end); at = slots.Next(at) {
		all = append(all, at)
	}
	return all
}
