package plan

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// retainWindow is how long retainPlan considers a task after a change of the task or of one of its
// backups. Only such a change can make a backup superfluous. A superfluous backup that is in use
// at that time is deleted after the next backup.
const retainWindow = 2 * time.Minute

// retainPlan deletes successful backups that the retention of their task does not keep, unless
// something protects them. The oldest ones come first.
//
// It considers each task for a while after a change.
var retainPlan = objectPlan{
	objectIDs: func(v *fsm.View, now time.Time) iter.Seq[string] {
		return slices.Values(changedTasks(v, table.At(now.Add(-retainWindow))))
	},
	reportChanged: func(old, v *fsm.View, touch func(string)) bool {
		return eachChange(old.Tasks, v.Tasks, func(before, after *fsm.Task) { touch(cmp.Or(after, before).ID) }) &&
			eachChange(old.Backups, v.Backups, func(before, after *fsm.Backup) {
				touch(cmp.Or(after, before).Task)
			}) &&
			eachChange(old.Jobs, v.Jobs, func(before, after *fsm.Job) {
				touch(taskOf(old, v, cmp.Or(after, before)))
			}) &&
			eachChange(old.Schedules, v.Schedules, func(before, after *fsm.Schedule) { // time zones matter
				for t := range v.Tasks.By("schedule", cmp.Or(after, before).ID) {
					touch(t.ID)
				}
			})
	},
	newDecider: func(v *fsm.View, now time.Time) decideFunc {
		return func(id string) (cmds []fsm.Command, next time.Time) {
			t, ok := v.Tasks.Get(id)
			if !ok || t.Retention == (fsm.Retention{}) || !changedSince(v, t, table.At(now.Add(-retainWindow))) {
				return nil, time.Time{}
			}

			kept := fsm.ApplyRetention(t.Retention, v.GoodBackups(t.ID), zoneOf(v, t), table.At(now))
			for _, k := range slices.Backward(kept) {
				b := k.Backup
				if !k.Keep && !inUse(v, b) && len(b.LiveMounts(table.At(now))) == 0 {
					cmds = append(cmds, &command.DeleteBackup{
						ID:      b.ID,
						IfIndex: b.Index,
						Job:     fsm.DeriveID("forget", b.ID),
					})
				}

				if b.Hold != nil && b.Hold.Until > table.At(now) {
					next = earlier(next, b.Hold.Until.Time())
				}
			}

			if t.Frequent && len(cmds) < fsm.RoutineBatch && t.Change == "" {
				return nil, next
			}

			return cmds, next
		}
	},
}

// changedSince reports whether a task or one of its backups has changed after since.
func changedSince(v *fsm.View, t *fsm.Task, since table.Time) bool {
	if t.UpdatedAt >= since {
		return true
	}

	for b := range v.Backups.By("task", t.ID) {
		if b.UpdatedAt >= since && b.Status != fsm.Deleted {
			return true
		}
	}

	return false
}

// changedTasks returns the ids of the tasks that have changed after since, or whose backups have.
func changedTasks(v *fsm.View, since table.Time) []string {
	var ids []string
	for _, t := range v.Tasks.Walk(table.ChangedIndex, true, nil) {
		if t.UpdatedAt < since {
			break
		}
		ids = append(ids, t.ID)
	}

	for _, b := range v.Backups.Walk(table.ChangedIndex, true, nil) {
		if b.UpdatedAt < since {
			break
		}
		if b.Task != "" && b.Status != fsm.Deleted {
			ids = append(ids, b.Task)
		}
	}

	slices.Sort(ids)
	return slices.Compact(ids)
}

// zoneOf returns the time zone in which the days of a task begin and end.
func zoneOf(v *fsm.View, t *fsm.Task) *time.Location {
	zone, err := calendar.ZoneNamed(v.TaskZone(t))
	if err != nil {
		return time.UTC
	}
	return zone
}

// inUse reports whether an unfinished job needs the backup.
func inUse(v *fsm.View, b *fsm.Backup) bool {
	for j := range v.Jobs.By("backup", b.ID) {
		if !j.Status.Ended() {
			return true
		}
	}

	return false
}
