package sesamclient

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/sesamdoc"
)

// That a server has accepted an event doesn't prove that it will start the task. So a move reads the events of the new
// task back, as the protection does, and compares their levels and times with those of the old one.

// startsOf returns the starts that the copy of a task must have.
func (p *Plan) startsOf(task string) (all []fsm.TaskStart) {
	if p.to.t.AwaitsFormat(17) || p.givesUp() || p.isMadeByHand(task) {
		return nil
	}

	for _, event := range p.definition.EventsOf(task) {
		schedule := fsm.ValueOf(scheduleOf(p.definition, event))
		if !event.Enabled || !schedule.Enabled || choiceForEvent(p.definition, event) != "" {
			continue
		}

		times := sesamdoc.Object{}
		for member, value := range sesamdoc.Parse(schedule.Doc).Essence(schedule.Kind) {
			times[member] = value
		}

		level := sesamdoc.LevelOf(sesamdoc.Parse(event.Doc).Level())
		all = append(all, fsm.TaskStart{Level: level, Schedule: schedule.Name, Times: times.Encode()})
	}

	return all
}

// confirmStarts marks a task as scheduled if its new server shows all its starts. Otherwise it says what is missing.
func confirmStarts(t *fsm.Tables, m *fsm.ClientMove, task *fsm.MovedTask) (why string) {
	var events []*fsm.RemoteObject
	if row := taskAt(t, m, m.To, task.Name); row != nil {
		events = EventsOf(t, row)
	}

	for _, start := range task.Starts {
		if !slices.ContainsFunc(events, func(event *fsm.RemoteObject) bool { return hasStart(t, event, start) }) {
			return fmt.Sprintf("%s lists no event that starts its %s backups at the times of the schedule %s; "+
				"check its events there", t.NodeName(m.To.Server), cmp.Or(start.Level, "other"), start.Schedule)
		}
	}

	task.Scheduled, task.Starts = true, nil
	return ""
}

func hasStart(t *fsm.Tables, event *fsm.RemoteObject, start fsm.TaskStart) bool {
	doc := sesamdoc.Parse(event.Doc)
	schedule, ok := t.RemoteObject(event.Server, fsm.ServerSchedule, doc.Name("scheduleName"))
	if !ok || !event.Facts.Enabled || isBlocking(doc) || sesamdoc.LevelOf(doc.Level()) != start.Level {
		return false
	}

	return len(sesamdoc.Parse(schedule.Doc).Lacks(schedule.Kind, sesamdoc.Parse(start.Times))) == 0
}

// startsOutside reports whether something other than an event has recently started a task, such as a command event.
func (in *Inventory) startsOutside(task *fsm.RemoteObject) bool {
	if in.t.AwaitsFormat(17) || task.Kind != fsm.ServerTask || !task.Facts.Enabled {
		return false
	}

	runs, interval := fsm.ValueOf(task.Runs), IntervalOf(in.t, task)
	isRecent := runs.GoodAt != 0 && in.server.ResultsAt.Sub(runs.GoodAt) <= max(fsm.RecentSuccess, 2*interval)

	return isRecent && (len(task.Schedules) == 0 || interval > 0 || outrunsSchedules(in.t, task))
}

// outrunsSchedules reports whether a task succeeds at least twice as often as its schedules start it, as with a weekly
// event and a daily script. It is unknown whether all servers' results name their schedule, so that is no evidence.
func outrunsSchedules(t *fsm.Tables, task *fsm.RemoteObject) bool {
	interval := fsm.ValueOf(task.Runs).Interval
	if interval == 0 {
		return false
	}

	const week = 7 * fsm.Day

	var perWeek float64
	for _, schedule := range enabledSchedules(t, task) {
		switch {
		case len(schedule.Calendar) > 0:
			perWeek += float64(cmp.Or(len(schedule.Calendar[0].Weekdays), 7))
		case schedule.Period > 0:
			perWeek += week.Hours() / schedule.Period.Hours()
		default:
			return false
		}
	}

	return perWeek > 0 && week.Hours()/interval.Hours() >= 2*perWeek
}

// enabledSchedules returns a task's enabled schedules. One that the server doesn't list is empty.
func enabledSchedules(t *fsm.Tables, task *fsm.RemoteObject) (all []fsm.Observed) {
	for _, name := range task.Schedules {
		schedule, ok := t.RemoteObject(task.Server, fsm.ServerSchedule, name)
		if !ok || schedule.Facts.Enabled {
			all = append(all, fsm.ValueOf(schedule).Observed)
		}
	}

	return all
}

// IntervalOf returns the usual time between the backups of a task that no enabled schedule starts, or 0. A moved task
// has that of its old server until it has its own.
func IntervalOf(t *fsm.Tables, task *fsm.RemoteObject) time.Duration {
	alteredAt := task.AlteredAt
	for _, name := range task.Schedules {
		schedule, _ := t.RemoteObject(task.Server, fsm.ServerSchedule, name)
		alteredAt = max(alteredAt, fsm.ValueOf(schedule).AlteredAt)
	}

	runs := fsm.ValueOf(task.Runs)
	if len(enabledSchedules(t, task)) > 0 || runs.GoodAt < alteredAt { // it may just have lost its events
		return 0
	}

	moved := t.MoveOf(task.Server, task.Parent).TaskOn(task.Server, task.Name)
	return cmp.Or(runs.Interval, fsm.ValueOf(moved).Interval)
}

// reminderOf names the moved tasks that a person must still connect with their new server, or returns "".
func reminderOf(t *fsm.Tables, m *fsm.ClientMove) string {
	var names []string
	for _, task := range m.Tasks {
		if task.StartsOutside {
			names = append(names, m.To.NameOf(task.Name))
		}
	}
	if len(names) == 0 {
		return ""
	}

	return fmt.Sprintf("%s had backups that no event started; let the command event or the script use %s",
		fsm.JoinOrNone(names), t.NodeName(m.To.Server))
}
