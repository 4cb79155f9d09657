package loss

import (
	"slices"
	"strings"
	"time"

	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/table"
)

// judgeTasks compares each task that has changed, or whose schedule has.
func (j *judge) judgeTasks() {
	var moved, hastened []*fsm.Task
	intervals := make(intervals)

	for _, id := range j.changedTasks() {
		old, _ := j.before().Tasks.Get(id)
		now, _ := j.tx.Tasks.Get(id)
		if old == nil || now == nil { // no retention deletes the backups of a removed task
			continue
		}

		if old.Drill.Script != "" && now.Drill.Script != old.Drill.Script {
			j.add("it replaces or removes the check of task %s", old.Name)
		}
		if j.toleratesOlderBackups(old, now, intervals) {
			j.add("it lets task %s miss more backups before an alert says so", old.Name)
		}

		mayDelete := now.Retention != fsm.Retention{} && j.tx.Backups.Count("good", id) > 0
		switch {
		case now.Retention.WithDefaults().KeepsLess(old.Retention.WithDefaults()):
			j.add("it shortens the retention of task %s from %s to %s", old.Name, old.Retention, now.Retention)
		case mayDelete && countsDays(old.Retention) && !isSameZone(j.before().TaskZone(old), j.tx.TaskZone(now)):
			moved = append(moved, old)
		case mayDelete && !reachesAsFar(j.before(), old, j.tx.Tables, now, intervals):
			hastened = append(hastened, old)
		default:
			continue
		}

		j.Tasks = append(j.Tasks, id)
	}

	// A manager can't tell which backups another zone keeps: the hosts may have different rules for it.
	if len(moved) > 0 {
		j.add("it changes the time zone by which the retention of %s chooses backups", j.describe(moved))
	}
	if len(hastened) > 0 {
		j.add("it lets more frequent backups displace the older ones of %s", j.describe(hastened))
	}
}

func (j *judge) changedTasks() (ids []string) {
	for old, now := range fsm.ChangedRows(j.tx, j.tx.Tasks) {
		if old == nil || now == nil {
			continue
		}

		checksDiffer := old.Drill != now.Drill || old.MaxAge != now.MaxAge
		if old.Retention != now.Retention || old.Schedule != now.Schedule || checksDiffer {
			ids = append(ids, now.ID)
		}
	}

	for old, now := range fsm.ChangedRows(j.tx, j.tx.Schedules) {
		isAddedOrRemoved := old == nil || now == nil
		if isAddedOrRemoved || haveSameTimes(old, now) {
			continue
		}

		for task := range j.tx.Tasks.By("schedule", now.ID) {
			ids = append(ids, task.ID)
		}
	}

	return table.SortedSet(ids)
}

// describe names only the object of the change. The other tasks of a schedule may be hidden.
func (j *judge) describe(tasks []*fsm.Task) string {
	if tasks[0].ID == j.tx.Object.ID {
		return "task " + tasks[0].Name
	}
	return fsm.Plural(len(tasks), "task")
}

func countsDays(r fsm.Retention) bool { return r.Daily+r.Weekly+r.Monthly+r.Yearly > 0 }

func isSameZone(a, b string) bool {
	return strings.TrimPrefix(a, "Etc/") == strings.TrimPrefix(b, "Etc/")
}

// toleratesOlderBackups compares the maximum ages with each other, and with what the schedule would allow. A short one
// that stays as it is may get a more frequent schedule.
func (j *judge) toleratesOlderBackups(old, now *fsm.Task, known intervals) bool {
	isLenient := func(t *fsm.Tables, task *fsm.Task) bool {
		interval := known.of(t, task)
		return interval > 0 && task.MaxAge > interval+min(interval, fsm.Day)
	}

	switch {
	case isRarer(now.MaxAge, old.MaxAge):
		return true
	case now.MaxAge == 0 || old.MaxAge != 0 && now.MaxAge <= 2*fsm.Day:
		return false
	}

	return isLenient(j.tx.Tables, now) && !isLenient(j.before(), old)
}

func haveSameTimes(a, b *fsm.Schedule) bool {
	hasSameCron := a.Cron == b.Cron && a.BothDays == b.BothDays
	hasSameCalendar := slices.Equal(table.MustEncode(a.Calendar), table.MustEncode(b.Calendar))

	return a.Zone == b.Zone && hasSameCron && hasSameCalendar
}

// series is the backups that one rule of a retention keeps: how far apart they are, and how far they reach back.
type series struct{ hoursApart, hoursBack int64 }

func seriesOf(r fsm.Retention, interval time.Duration) (all []series) {
	const day = 24

	r = r.WithDefaults()
	counts := []int{r.Last, r.Hourly, r.Daily, r.Weekly, r.Monthly, r.Yearly}
	for i, period := range []int64{0, 1, day, 7 * day, 30 * day, 365 * day} {
		apart := max(time.Duration(period)*time.Hour, interval)
		if counts[i] > 0 {
			all = append(all, series{int64(apart / time.Hour), int64(apart/time.Minute) * int64(counts[i]) / 60})
		}
	}

	return all
}

// reachesAsFar reports whether each series of a task has one after the change that is about as dense and as long.
func reachesAsFar(before *fsm.Tables, old *fsm.Task, after *fsm.Tables, now *fsm.Task, known intervals) bool {
	was, _ := before.Schedules.Get(old.Schedule)
	if is, _ := after.Schedules.Get(now.Schedule); is == was {
		return true
	}

	oldInterval, newInterval := known.of(before, old), known.of(after, now)
	switch {
	case newInterval != 0 && oldInterval == 0: // until now, nothing has displaced its backups
		return false
	case newInterval == 0 || newInterval >= oldInterval:
		return true
	}

	kept := seriesOf(now.Retention, newInterval)
	return !slices.ContainsFunc(seriesOf(old.Retention, oldInterval), func(was series) bool {
		return !slices.ContainsFunc(kept, func(is series) bool {
			return isAbout(was.hoursApart, is.hoursApart) && isAbout(is.hoursBack, was.hoursBack)
		})
	})
}

// isAbout reports whether a number is at least 99 % of another. Months and weekdays make intervals uneven.
func isAbout(n, other int64) bool { return 100*n >= 99*other }

// intervals has the average time between the slots of schedules.
type intervals map[*fsm.Schedule]time.Duration

// of returns 0 for a task without regular slots.
func (known intervals) of(t *fsm.Tables, task *fsm.Task) time.Duration {
	s, ok := t.Schedules.Get(task.Schedule)
	_, isKnown := known[s]
	if ok && !isKnown {
		known[s] = averageInterval(s, task.CreatedAt.Time())
	}

	return known[s]
}

func averageInterval(s *fsm.Schedule, from time.Time) time.Duration {
	const enoughSlots, week, maxSpan = 200, 7 * fsm.Day, 4 * 365 * fsm.Day

	slots, err := calendar.New(s.Cron, s.Calendar, "UTC", s.BothDays)
	if err != nil {
		return 0
	}

	first := slots.Next(from)
	last, count := first, 0
	for next := slots.Next(last); !next.IsZero(); next = slots.Next(last) {
		last, count = next, count+1
		span := last.Sub(first)
		if span > maxSpan || span >= week && count >= enoughSlots {
			break
		}
	}

	return last.Sub(first) / time.Duration(max(count, 1))
}
