package protection

import (
	"time"

	"bcm/api/timetable"
	"bcm/fsm"
	"bcm/fsm/catalog"
)

// missedSlotGrace is how long after a missed slot a backup counts as too old at the latest. With a
// shorter schedule, it is too old as soon as the second slot has passed.
const missedSlotGrace = 24 * time.Hour

// ageLimit finds out when backups of a schedule are too old. Most tasks of a schedule ended between
// the same two slots, so it remembers the last answer.
type ageLimit struct {
	next        func(time.Time) *time.Time
	from, first time.Time // there is no slot between them
	tooOld      fsm.Time
}

// deadlineAfter returns when a backup that ended at a time is too old, or 0 if no slot follows.
func (l *ageLimit) deadlineAfter(ended time.Time) fsm.Time {
	if !ended.Before(l.from) && ended.Before(l.first) {
		return l.tooOld
	}

	first := l.next(ended)
	if first == nil {
		return 0
	}

	end := first.Add(missedSlotGrace)
	second := l.next(*first)
	if second != nil && second.Before(end) {
		end = *second
	}

	l.from = ended
	l.first = *first
	l.tooOld = fsm.At(end)

	return l.tooOld
}

// tooOldAt returns when a backup of a task that ended at a time is too old, or 0 if there is no
// limit.
func (e *evaluator) tooOldAt(t *catalog.Task, ended fsm.Time) fsm.Time {
	if t.MaxAge > 0 {
		return ended.Add(t.MaxAge)
	}

	l := e.limits[t.Schedule]
	if l == nil {
		l = &ageLimit{next: func(time.Time) *time.Time { return nil }}
		if s, ok := e.View.Schedules.Get(t.Schedule); ok {
			l.next = timetable.Slots(s)
		}
		e.limits[t.Schedule] = l
	}

	return l.deadlineAfter(ended.Time())
}
