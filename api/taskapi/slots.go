package taskapi

import (
	"slices"
	"strconv"
	"time"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/table"
)

// Slots lists the next slots of a schedule, with the tasks that other schedules start at the
// same time.
type Slots struct {
	Zone string `json:"zone"`

	// Each task starts up to this long after a slot; absent if all start at once
	Jitter string `json:"jitter,omitempty"`

	// The next slots; for a disabled or paused schedule, those that it would have
	Items []Slot `json:"items"`

	Total int `json:"total"`
}

// Slot is a time at which a schedule starts tasks.
type Slot struct {
	At time.Time `json:"at"`

	// The same time in the schedule's time zone
	Local time.Time `json:"local"`

	// Number of tasks that other schedules start in the same minute
	Others int `json:"others"`

	// Names of the first of these tasks
	Tasks []string `json:"tasks"`
}

const (
	defaultSlots = 10
	maxSlots     = 100
	maxTaskNames = 20
)

// slotParams returns the parameters of lists of slots.
func slotParams() []rest.Param {
	return []rest.Param{{
		Name:    "count",
		Kind:    "integer",
		Summary: "Number of run times, 1 to 100; default: 10",
	}}
}

// nextSlots returns the next slots of a schedule.
func nextSlots(c *rest.Call) (Slots, error) {
	s, err := rest.FindVisible(c, c.View.Schedules, "schedule")
	if err != nil {
		return Slots{}, err
	}
	return listSlots(c, s)
}

// previewSchedule returns the slots of a schedule that does not exist yet. It checks the input
// like createSchedule.
func previewSchedule(c *rest.Call, in *ScheduleInput) (Slots, error) {
	if in.Name == "" {
		in.Name = "preview"
	}

	cmd, err := in.command()
	if err != nil {
		return Slots{}, err
	}

	s, err := cmd.Preview()
	if err != nil {
		return Slots{}, err
	}

	return listSlots(c, s)
}

// listSlots returns the next slots of a schedule.
func listSlots(c *rest.Call, s *fsm.Schedule) (Slots, error) {
	count := defaultSlots
	if text := c.Query.Get("count"); text != "" {
		var err error
		count, err = strconv.Atoi(text)
		if err != nil || count < 1 || count > maxSlots {
			return Slots{}, rest.Invalid("count", "%q is not a number from 1 to %d", text, maxSlots)
		}
	}

	slots, err := s.Slots()
	if err != nil {
		return Slots{}, fsm.Errorf(fsm.Conflict, "this manager can't read the times or the time zone of schedule %s",
			s.Ref())
	}

	out := Slots{Zone: s.Zone, Jitter: model.FormatDuration(s.Jitter), Items: []Slot{}}
	others := otherSchedules(c, s)
	for at := slots.Next(c.Now()); !at.IsZero() && len(out.Items) < count; at = slots.Next(at) {
		slot := Slot{
			At:    at.UTC(),
			Local: at.In(slots.Zone()),
			Tasks: []string{},
		}

		for _, o := range others {
			next := o.slots.Next(at.Truncate(time.Minute).Add(-1))
			if next.IsZero() || !next.Before(at.Truncate(time.Minute).Add(time.Minute)) {
				continue
			}

			slot.Others += len(o.tasks)
			slot.Tasks = append(slot.Tasks, o.tasks[:min(len(o.tasks), maxTaskNames-len(slot.Tasks))]...)
		}

		out.Items = append(out.Items, slot)
	}

	out.Total = len(out.Items)
	return out, nil
}

// otherSchedule is another schedule that starts tasks.
type otherSchedule struct {
	slots *calendar.Slots
	tasks []string // names
}

// otherSchedules returns the other schedules that start tasks which the user may see.
func otherSchedules(c *rest.Call, except *fsm.Schedule) (all []otherSchedule) {
	for s := range c.View.Schedules.All() {
		pausedForGood := s.PausedAt(table.At(c.Now())) && s.PausedUntil == 0
		if s.ID == except.ID || !s.Enabled || pausedForGood {
			continue
		}

		slots, err := s.Slots()
		if err != nil || !slots.SameForAllTasks() {
			continue
		}

		var tasks []string
		for t := range c.View.Tasks.By("schedule", s.ID) {
			if t.Enabled && c.Sees(t) {
				tasks = append(tasks, t.Name)
			}
		}

		if len(tasks) > 0 {
			slices.Sort(tasks)
			all = append(all, otherSchedule{slots, tasks})
		}
	}

	return all
}
