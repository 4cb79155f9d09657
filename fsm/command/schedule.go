package command

import (
	"time"

	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/table"
)

func checkSchedule(tx *fsm.Tx, s *fsm.Schedule) error {
	if err := s.Check(); err != nil {
		return err
	}
	return fsm.CheckNameFree(tx.Schedules, "schedule", s.ID, s.Name)
}

// CreateSchedule creates a schedule.
type CreateSchedule fsm.NewSchedule

// row returns the schedule that the command creates.
func (c *CreateSchedule) row() *fsm.Schedule {
	return &fsm.Schedule{
		ID:       c.ID,
		Name:     c.Name,
		Cron:     c.Cron,
		Calendar: c.Calendar,
		Zone:     c.Zone,
		Window:   c.Window,
		Jitter:   c.Jitter,
		Missed:   c.Missed,
		Enabled:  !c.Disabled,
		BothDays: calendar.HasDaySteps(c.Cron),
	}
}

// Preview returns the schedule that the command would create, or the error that it would cause. It does not check
// whether the name is free.
func (c *CreateSchedule) Preview() (*fsm.Schedule, error) {
	s := c.row()
	return s, s.Check()
}

// NewName returns the name of the new schedule.
func (c *CreateSchedule) NewName() string { return c.Name }

// Apply implements [fsm.Command].
func (c *CreateSchedule) Apply(tx *fsm.Tx) (string, error) {
	if err := fsm.CheckNewID(tx.Schedules, "schedule", c.ID); err != nil {
		return "", err
	}

	s := c.row()
	if tx.ReplaysBefore(3) {
		s.BothDays = false
	}
	if err := checkSchedule(tx, s); err != nil {
		return "", err
	}

	fsm.Put(tx, tx.Schedules, s)
	return s.ID, nil
}

// UpdateSchedule changes a schedule. Slots before the change and during a pause are not
// caught up. A calendar replaces a cron expression, and the other way round.
type UpdateSchedule struct {
	ID      string                  `cbor:"id"`
	IfIndex uint64                  `cbor:"if_index,omitempty"`
	Name    fsm.Opt[string]         `cbor:"name,omitempty"`
	Cron    fsm.Opt[string]         `cbor:"cron,omitempty"`
	Zone    fsm.Opt[string]         `cbor:"zone,omitempty"`
	Missed  fsm.Opt[fsm.MissedRuns] `cbor:"missed,omitempty"`
	Enabled fsm.Opt[bool]           `cbor:"enabled,omitempty"`

	Calendar    fsm.Opt[[]calendar.Rule] `cbor:"calendar,omitempty"`
	Window      fsm.Opt[time.Duration]   `cbor:"window,omitempty"`
	Jitter      fsm.Opt[time.Duration]   `cbor:"jitter,omitempty"`
	Paused      fsm.Opt[bool]            `cbor:"paused,omitempty"`
	PausedUntil fsm.Opt[table.Time]      `cbor:"paused_until,omitempty"`
}

// NewName returns the new name, "" when the name stays.
func (c *UpdateSchedule) NewName() string { return fsm.ValueOf(c.Name) }

// Apply implements [fsm.Command].
func (c *UpdateSchedule) Apply(tx *fsm.Tx) (string, error) {
	old, ok := tx.Schedules.Get(c.ID)
	if !ok {
		return "", fsm.MissingObject("schedule", c.ID)
	}
	if err := fsm.CheckUnchanged(&old.Meta, c.IfIndex); err != nil {
		return "", err
	}
	if err := tx.CheckAccess(tx.GuardsOf(old)...); err != nil {
		return "", err
	}

	s := *old
	c.change(&s)
	if c.Cron != nil || c.Calendar != nil {
		s.BothDays = !tx.ReplaysBefore(3) && calendar.HasDaySteps(s.Cron)
	}

	endInRange := s.PausedUntil > tx.At && s.PausedUntil <= tx.At.Add(fsm.MaxOptionSpan)
	if s.Paused && s.PausedUntil != 0 && !endInRange {
		return "", fsm.InvalidField("paused_until", "must lie ahead, by at most %s", fsm.MaxOptionSpan)
	}
	if err := checkSchedule(tx, &s); err != nil {
		return "", err
	}

	fsm.Put(tx, tx.Schedules, &s)
	tx.RecordStops(old)

	moved := s.Cron != old.Cron || s.BothDays != old.BothDays || s.Zone != old.Zone || c.Calendar != nil
	enabled := s.Enabled && !old.Enabled
	resumed := old.PausedAt(tx.At) && !s.PausedAt(tx.At)
	if moved || enabled || resumed {
		skipSlots(tx, s.ID)
	}

	return s.ID, nil
}

func (c *UpdateSchedule) change(s *fsm.Schedule) {
	fsm.SetIfGiven(&s.Name, c.Name)
	if c.Cron != nil && *c.Cron != "" {
		s.Calendar = nil
	}
	if c.Calendar != nil && len(*c.Calendar) > 0 {
		s.Cron = ""
	}

	fsm.SetIfGiven(&s.Cron, c.Cron)
	fsm.SetIfGiven(&s.Calendar, c.Calendar)
	fsm.SetIfGiven(&s.Zone, c.Zone)
	fsm.SetIfGiven(&s.Window, c.Window)
	fsm.SetIfGiven(&s.Jitter, c.Jitter)
	fsm.SetIfGiven(&s.Missed, c.Missed)
	fsm.SetIfGiven(&s.Enabled, c.Enabled)

	if c.Paused != nil {
		s.Paused, s.PausedUntil = *c.Paused, 0
	}

	fsm.SetIfGiven(&s.PausedUntil, c.PausedUntil)
}

// skipSlots makes all tasks of a schedule begin with the next slot.
func skipSlots(tx *fsm.Tx, schedule string) {
	var bound []*fsm.Task
	for t := range tx.Tasks.By("schedule", schedule) {
		bound = append(bound, t)
	}

	for _, t := range bound {
		n := *t
		n.LastSlot = max(n.LastSlot, tx.At)
		fsm.Put(tx, tx.Tasks, &n)
	}
}

// RemoveSchedule removes a schedule that no task uses.
type RemoveSchedule struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

// Apply implements [fsm.Command].
func (c *RemoveSchedule) Apply(tx *fsm.Tx) (string, error) {
	s, ok := tx.Schedules.Get(c.ID)
	if !ok {
		return "", fsm.MissingObject("schedule", c.ID)
	}
	if err := fsm.CheckUnchanged(&s.Meta, c.IfIndex); err != nil {
		return "", err
	}
	if err := tx.CheckAccess(tx.GuardsOf(s)...); err != nil {
		return "", err
	}
	if n := tx.Tasks.Count("schedule", s.ID); n > 0 {
		return "", fsm.Errorf(fsm.Conflict, "schedule %s is used by %d tasks", s.Ref(), n)
	}

	fsm.Drop(tx, tx.Schedules, s.ID)
	tx.DropACL(fsm.ObjectRef{Noun: fsm.ScheduleSchema.Name, ID: s.ID})
	return s.ID, nil
}
