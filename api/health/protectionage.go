package health

import (
	"time"

	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// missedSlotGrace is the grace period after a missed slot; then the newest backup counts as too
// old. The grace period ends earlier if the next slot comes first.
const missedSlotGrace = 24 * time.Hour

// ageLimit finds out when backups of a schedule are too old. Pauses don't matter for that. Most tasks
// of a schedule ended between the same two slots, so it remembers the last answer.
type ageLimit struct {
	schedule              *fsm.Schedule // nil if the task has none
	period                time.Duration // between two starts, if the slots are unknown
	nextSlot              func(time.Time) *time.Time
	cachedEnd, cachedSlot time.Time // no slot lies between these two times
	cachedDeadline        table.Time
}

func newAgeLimit(s *fsm.Schedule, period time.Duration) *ageLimit {
	running := *s
	running.Enabled, running.Paused = true, false

	return &ageLimit{schedule: s, period: period, nextSlot: model.NextSlotFunc(&running)}
}

// deadlineAfter returns when a backup that ended at a time is too old, or 0 if no slot follows.
func (l *ageLimit) deadlineAfter(ended time.Time) table.Time {
	if !ended.Before(l.cachedEnd) && ended.Before(l.cachedSlot) {
		return l.cachedDeadline
	}

	first := l.nextSlot(ended)
	if first == nil && l.period > 0 {
		return table.At(ended.Add(l.period + missedSlotGrace))
	}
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
	l.cachedDeadline = table.At(end)

	return l.cachedDeadline
}

// tooOldAt returns when a backup of a task that ended at a time is too old, or 0 if there is no
// limit.
func (e *evaluator) tooOldAt(t *fsm.Task, ended table.Time) table.Time {
	if t.MaxAge > 0 {
		return ended.Add(t.MaxAge)
	}

	return e.limitOf(t).deadlineAfter(ended.Time())
}

// isYoung reports whether a backup of a task that ended at a time is not too old yet.
func (e *evaluator) isYoung(t *JudgedTask, ended table.Time) bool {
	limit := e.tooOldAt(t.Task, ended)
	return limit == 0 || e.now < limit
}

func (e *evaluator) limitOf(t *fsm.Task) *ageLimit {
	l := e.limits[t.Schedule]
	if l != nil {
		return l
	}

	l = &ageLimit{nextSlot: func(time.Time) *time.Time { return nil }}
	if s, ok := e.View.Schedules.Get(t.Schedule); ok {
		l = newAgeLimit(s, 0)
	}

	e.limits[t.Schedule] = l
	return l
}

// whyStopped says how somebody has stopped the backups of a task, "" if nobody has. A pause doesn't
// count if a slot follows it before the deadline.
func (e *evaluator) whyStopped(t *fsm.Task, deadline table.Time) string {
	l := e.limitOf(t)
	s := l.schedule
	switch {
	case !t.Enabled:
		return "it is disabled"
	case s == nil:
		return ""
	case !s.Enabled:
		return "its schedule " + s.Name + " is disabled"
	case !s.PausedAt(e.now):
		return ""
	case s.PausedUntil == 0:
		return "its schedule " + s.Name + " is paused"
	}

	next := l.nextSlot((s.PausedUntil - 1).Time())
	if next != nil && table.At(*next) < deadline {
		return ""
	}

	return "its schedule " + s.Name + " is paused until " + formatTime(s.PausedUntil)
}
