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
	if in.t.AwaitsFormat(17) || task.Kind != fsm.ServerTask || !task.Facts.Enabled || len(task.Schedules) > 0 {
		return false
	}

	goodAt := fsm.ValueOf(task.Runs).GoodAt
	return goodAt != 0 && in.server.ResultsAt.Sub(goodAt) <= max(fsm.RecentSuccess, 2*IntervalOf(in.t, task))
}

// IntervalOf returns the usual time between the backups of a task without events, or 0. A moved task has that of its
// old server until it has its own.
func IntervalOf(t *fsm.Tables, task *fsm.RemoteObject) time.Duration {
	runs := fsm.ValueOf(task.Runs)
	if len(task.Schedules) > 0 || runs.GoodAt < task.AlteredAt { // it may just have lost its events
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

	return fmt.Sprintf("no event starts %s on %s; let the command event or the script use that server",
		fsm.JoinOrNone(names), t.NodeName(m.To.Server))
}
