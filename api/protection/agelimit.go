package protection

import (
	"time"

	"bcm/api/timetable"
	"bcm/fsm"
	"bcm/fsm/catalog"
)

// missedSlotGrace is the grace period after a missed slot; then the newest backup counts as too
// old. The grace period ends earlier if the next slot comes first.
const missedSlotGrace = 24 * time.Hour

// ageLimit finds out when backups of a schedule are too old. Most tasks of a schedule ended between
// the same two slots, so it remembers the last answer.
type ageLimit struct {
	nextSlot              func(time.Time) *time.Time
	cachedEnd, cachedSlot time.Time // no slot lies between these two times
	cachedDeadline        fsm.Time
}

// deadlineAfter returns when a backup that ended at a time is too old, or 0 if no slot follows.
func (l *ageLimit) deadlineAfter(ended time.Time) fsm.Time {
	if !ended.Before(l.cachedEnd) && ended.Before(l.cachedSlot) {
		return l.cachedDeadline
	}

	first := l.nextSlot(ended)
	if first == nil {
		return 0
	}

	end := first.Add(missedSlotGrace)
	second := l.nextSlot(*first)
	if second != nil && second.Before(end) {
		end = *second
	}

	l.cachedEnd = ended
	l.cachedSlot = *first
	l.cachedDeadline = fsm.At(end)

	return l.cachedDeadline
}

// tooOldAt returns when a backup of a task that ended at a time is too old, or 0 if there is no
// limit.
func (e *evaluator) tooOldAt(t *catalog.Task, ended fsm.Time) fsm.Time {
	if t.MaxAge > 0 {
		return ended.Add(t.MaxAge)
	}

	l := e.limits[t.Schedule]
	if l == nil {
		l = &ageLimit{nextSlot: func(time.Time) *time.Time { return nil }}
		if s, ok := e.View.Schedules.Get(t.Schedule); ok {
			l.nextSlot = timetable.NextFunc(s)
		}
		e.limits[t.Schedule] = l
	}

	return l.deadlineAfter(ended.Time())
}
