package plan

import (
	"bytes"
	"cmp"
	"iter"
	"strconv"
	"time"

	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// maxStartDelay is how late a backup may start if its schedule skips missed slots.
const maxStartDelay = 5 * time.Minute

// schedulePlan creates the backups whose slots have come. If several slots have been missed, it creates
// one backup for the last of them, or none if the schedule skips missed slots or the window has
// passed. While a task has an unfinished backup, except for a [fsm.CopyPart], its slots wait; those that came
// before its last attempt began need no backup of their own. The jitter of a schedule spreads
// the tasks of a slot over time. Slots without a backup are recorded as missed.
//
// The backup's id is derived from the cluster, the task and the slot, so two leaders create the
// same one. schedulePlan never uses a future slot, and fsm refuses a slot that was used before. So no
// backup is created twice, even if the clock jumps.
var schedulePlan = objectPlan{
	objectIDs: func(v *fsm.View, _ time.Time) iter.Seq[string] {
		return func(yield func(string) bool) {
			for _, t := range v.Tasks.Walk("schedule", false, nil) {
				if !yield(t.ID) {
					return
				}
			}
		}
	},
	reportChanged: func(old, v *fsm.View, touch func(string)) bool {
		return bytes.Equal(old.Setting(fsm.ClusterID), v.Setting(fsm.ClusterID)) &&
			eachChange(old.Tasks, v.Tasks, func(before, after *fsm.Task) { touch(cmp.Or(after, before).ID) }) &&
			eachChange(old.Backups, v.Backups, func(before, after *fsm.Backup) {
				touch(cmp.Or(after, before).Task)
			}) &&
			eachChange(old.Schedules, v.Schedules, func(before, after *fsm.Schedule) {
				for t := range v.Tasks.By("schedule", cmp.Or(after, before).ID) {
					touch(t.ID)
				}
			})
	},
	newDecider: func(v *fsm.View, now time.Time) decideFunc {
		cluster := string(v.Setting(fsm.ClusterID))
		passes := make(map[string]*schedulePass)
		return func(id string) ([]fsm.Command, time.Time) {
			t, ok := v.Tasks.Get(id)
			if !ok || !t.Enabled || t.Schedule == "" {
				return nil, time.Time{}
			}

			c := cached(passes, t.Schedule, func() *schedulePass { return newSchedulePass(v, t.Schedule, now) })
			if c == nil {
				return nil, time.Time{}
			}
			if c.schedule.PausedAt(table.At(now)) {
				return nil, c.schedule.PausedUntil.Time()
			}

			slot, next := c.dueSlot(t)

			cmds := c.recordMissed(t, slot)
			if slot.IsZero() || hasUnfinishedBackup(v, t) || coveredByLateBackup(v, t, c.startTime(t, slot), now) {
				return cmds, next
			}

			id = fsm.DeriveID(cluster, t.ID, strconv.FormatInt(int64(table.At(slot)), 10))
			for v.Backups.Has(id) { // a clock that was ahead has used the slot, and the time has come back
				id = fsm.DeriveID(id)
			}

			return append(cmds, &command.CreateBackup{ID: id, Task: t.ID, Slot: table.At(slot)}), next
		}
	},
}

// newSchedulePass prepares decisions about a schedule. It returns nil if it creates no backups.
func newSchedulePass(v *fsm.View, id string, now time.Time) *schedulePass {
	s, ok := v.Schedules.Get(id)
	if !ok || !s.Enabled {
		return nil
	}

	slots, err := s.Slots()
	if err != nil {
		return nil // invalid schedules are refused when they are created
	}

	return &schedulePass{
		schedule: s,
		slots:    slots,
		now:      now,
		cache:    make(map[slotQuery]time.Time),
	}
}

func hasUnfinishedBackup(v *fsm.View, t *fsm.Task) bool {
	return v.BlockingBackup(t.ID, v.PartFor(t, v.ScheduledLevel(t))) != nil
}

// coveredByLateBackup reports whether a good backup of the task has waited beyond the time at which
// another one was due, as it does while its machine is off. The other one would read the same data
// again.
func coveredByLateBackup(v *fsm.View, t *fsm.Task, due, now time.Time) bool {
	from, to := table.At(due), table.At(now)
	for b := range v.Backups.By("good", t.ID) {
		if b.CreatedAt < from && from < b.StartedAt && b.StartedAt <= to {
			return true
		}
	}

	return false
}

// schedulePass decides about the tasks of one schedule. Most of them have used the same slot last,
// so the results of searches for slots are cached.
type schedulePass struct {
	schedule *fsm.Schedule
	slots    *calendar.Slots
	now      time.Time
	cache    map[slotQuery]time.Time
}

// slotQuery asks for the next slot after a time or, if backward is set, for the last one up to it.
type slotQuery struct {
	backward bool
	at       table.Time
}

func (c *schedulePass) lookUp(q slotQuery, work func(time.Time) time.Time) time.Time {
	answer, ok := c.cache[q]
	if !ok {
		answer = work(q.at.Time())
		c.cache[q] = answer
	}

	return answer
}

// slotAfter returns the first slot after t.
func (c *schedulePass) slotAfter(t time.Time) time.Time {
	return c.lookUp(slotQuery{false, table.At(t)}, c.slots.Next)
}

// slotUpTo returns the last slot up to t. used is the slot that the task has used last.
func (c *schedulePass) slotUpTo(t, used time.Time) time.Time {
	if !c.slots.SameForAllTasks() {
		return c.slots.LastForTask(used, t)
	}
	return c.lookUp(slotQuery{true, table.At(t)}, c.slots.Last)
}

// lastUsed returns the time up to which a task needs no backup.
func (c *schedulePass) lastUsed(t *fsm.Task) table.Time {
	return max(t.LastSlot, c.schedule.PausedUntil-1)
}

// dueSlot returns the slot for which the task needs a backup now, or zero, and when to decide
// again.
func (c *schedulePass) dueSlot(t *fsm.Task) (slot, next time.Time) {
	used := c.lastUsed(t)
	first := c.slotAfter(used.Time())
	if first.IsZero() || first.After(c.now) {
		return time.Time{}, c.startTime(t, first)
	}

	last := c.slotUpTo(c.now, used.Time())
	next = c.startTime(t, c.slotAfter(last))
	tries := []time.Time{last}
	if c.schedule.Jitter > 0 { // jitter may still delay the last slot, so try earlier ones too
		tries = append(
			tries,
			c.slotUpTo(last.Add(-1), used.Time()),
			c.slotUpTo(c.now.Add(-c.schedule.Jitter), used.Time()),
		)
	}

	for _, slot := range tries {
		if slot.IsZero() || table.At(slot) <= used {
			continue
		}

		begin := c.startTime(t, slot)
		if begin.After(c.now) {
			next = earlier(next, begin)
			continue
		}

		if c.missed(slot, begin) {
			return time.Time{}, next
		}

		return slot, next
	}

	return time.Time{}, next
}

// startTime returns when a task starts for a slot, or zero without a slot.
func (c *schedulePass) startTime(t *fsm.Task, slot time.Time) time.Time {
	if slot.IsZero() {
		return slot
	}
	return slot.Add(c.schedule.Delay(t.ID, table.At(slot)))
}

// missed reports whether it is too late for a slot.
func (c *schedulePass) missed(slot, begin time.Time) bool {
	skipped := c.schedule.Missed == fsm.SkipMissed && c.now.Sub(begin) > maxStartDelay
	windowPassed := c.schedule.Window > 0 && c.now.Sub(slot) > c.schedule.Window

	return skipped || windowPassed
}
