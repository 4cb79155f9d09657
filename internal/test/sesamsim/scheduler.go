package sesamsim

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"bcm/internal/test/sesamsim/table"
)

// firedUntil is the setting with the time, in milliseconds, from which a server catches up.
const firedUntil = "fired-until"

// Advance carries out everything that has become due: steps of backups, schedules and expiry. Call
// it before each request. The server has no timers, so it follows any clock.
func (s *Server) Advance(now time.Time) error {
	if err := s.Results.advance(s.DB, now); err != nil {
		return err
	}

	s.advancing.Lock()
	defer s.advancing.Unlock()

	// Schedules count in seconds. Concurrent requests arrive slightly out of order, so only a large
	// step back means that the clock was set.
	from := s.advanced
	if now.Unix() <= from.Unix() && from.Sub(now) < time.Minute {
		return nil
	}

	s.advanced = now
	return s.DB.Change(now, func(t *table.Tx) (err error) {
		t.Zone = s.Zone
		if s.Schedules {
			err = s.fireSchedules(t, from)
		}
		if !s.Guesses.KeepExpired {
			dropExpired(t)
		}

		return err
	})
}

// fireSchedules starts the backups that were due after from, each at its own time.
func (s *Server) fireSchedules(t *table.Tx, from time.Time) error {
	due := dueRuns(t, from, t.Now)
	for _, run := range due {
		if lacksFull(t, run.task.Text("name"), run.level) {
			run.level = "FULL"
		}

		r, err := s.Results.enqueue(t, run)
		if err != nil {
			return err
		}

		s.Results.step(t, r)
	}

	if len(due) > 0 {
		markFired(t)
	}

	return nil
}

// dueRuns returns the backups that the schedules start in (from, to], oldest first.
func dueRuns(t *table.Tx, from, to time.Time) (due []plannedRun) {
	for _, schedule := range t.All("schedules") {
		times := dueTimes(t, schedule, from, to)
		if len(times) > 0 && schedule.Bool("exec") {
			due = slices.Concat(due, scheduledRuns(t, schedule, times), commandedRuns(t, schedule, times))
		}
	}

	slices.SortStableFunc(due, func(a, b plannedRun) int { return a.at.Compare(b.at) })
	return due
}

// Start is a backup that a schedule starts.
type Start struct {
	Task, Level, Pool string
	At                time.Time
}

// StartsBetween returns the backups that the schedules would start in (from, to], and changes nothing.
func StartsBetween(t *table.Tx, from, to time.Time) (all []Start) {
	for _, run := range dueRuns(t, from, to) {
		pool, _ := run.pool.(string)
		all = append(all, Start{run.task.Text("name"), run.level, pool, run.at})
	}

	return all
}

// commandedRuns returns the backups that the command events of a schedule start. The command "sm_cmd backup TASK"
// stands for any program that uses a task, such as Oracle's RMAN. The result of such a backup names no schedule.
func commandedRuns(t *table.Tx, schedule table.Row, times []time.Time) (out []plannedRun) {
	for _, event := range t.All("commandevents") {
		name, isBackup := strings.CutPrefix(t.Get("commands", event.Text("object")).Text("command"), "sm_cmd backup ")
		task := t.Get("tasks", name)
		if !isBackup || event["scheduleName"] != schedule["name"] || !event.Bool("exec") || !task.Bool("exec") {
			continue
		}

		for _, at := range times {
			out = append(out, plannedRun{task: task, level: "FULL", at: at})
		}
	}

	return out
}

// markFired records that no schedule is due.
func markFired(t *table.Tx) {
	t.Put(t.Schema("settings"), table.Row{
		"id":    int64(2),
		"name":  firedUntil,
		"value": strconv.FormatInt(t.Now.UnixMilli(), 10),
		"mtime": t.Now.UnixMilli(),
	})
}

// scheduledRuns returns the backups that the events of a schedule start at the given times.
func scheduledRuns(t *table.Tx, schedule table.Row, times []time.Time) (out []plannedRun) {
	events := slices.DeleteFunc(t.All("backupevents"), func(e table.Row) bool { return !e.Bool("exec") })
	blocking := slices.DeleteFunc(slices.Clone(events), func(e table.Row) bool { return !e.Bool("suppress") })

	for _, event := range events {
		if event["scheduleName"] != schedule["name"] || event.Bool("suppress") {
			continue
		}

		level, _ := event["fdiType"].(map[string]any)
		for _, task := range eventTasks(t, event) {
			for _, at := range times {
				run := plannedRun{
					task:     task,
					level:    table.Row(level).Text("cfdi"),
					pool:     event["mediaPool"],
					schedule: schedule["name"],
					at:       at,
				}
				if !slices.ContainsFunc(blocking, func(b table.Row) bool { return blocks(t, b, event, run) }) {
					out = append(out, run)
				}
			}
		}
	}

	return out
}

// eventTasks returns the enabled tasks that an event names, directly or by an enabled group.
func eventTasks(t *table.Tx, event table.Row) []table.Row {
	name := event.Text("object")
	var tasks []table.Row

	switch {
	case !event.Bool("grpFlag"):
		tasks = append(tasks, t.Get("tasks", name))
	case t.Get("backupgroups", name).Bool("exec"):
		tasks = groupTasks(t, name)
	}

	return slices.DeleteFunc(tasks, func(task table.Row) bool { return !task.Bool("exec") })
}

// blocks reports whether a blocking event suppresses a run of another event. Priority 0 always
// runs. Assumption: the block covers its own tasks for the whole calendar day.
func blocks(t *table.Tx, blocking, event table.Row, run plannedRun) bool {
	schedule, priority := t.Get("schedules", blocking.Text("scheduleName")), event.Int("priority")
	if !schedule.Bool("exec") || priority == 0 || priority >= blocking.Int("priority") {
		return false
	}

	eve := time.Date(run.at.Year(), run.at.Month(), run.at.Day(), 0, 0, -1, 0, t.Zone)
	isTask := func(task table.Row) bool { return task["id"] == run.task["id"] }

	return len(dueTimes(t, schedule, eve, eve.AddDate(0, 0, 1))) > 0 &&
		slices.ContainsFunc(eventTasks(t, blocking), isTask)
}
