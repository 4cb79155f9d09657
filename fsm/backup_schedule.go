package fsm

import (
	"slices"
	"time"

	"bcm/fsm/calendar"
	"bcm/fsm/check"
	"bcm/fsm/options"
	"bcm/fsm/table"
)

// Schedule says when tasks run: a cron expression or a calendar, in a time zone.
type Schedule struct {
	Meta
	Name        string          `cbor:"name"`
	Cron        string          `cbor:"cron"`               // "" with a calendar
	Calendar    []calendar.Rule `cbor:"calendar,omitempty"` // it names a slot when any of the rules does
	Zone        string          `cbor:"zone"`               // an IANA name
	Window      time.Duration   `cbor:"window,omitempty"`   // how long after a slot its runs may start; 0 means no limit
	Jitter      time.Duration   `cbor:"jitter,omitempty"`   // time over which the tasks of a slot are spread
	Missed      Missed          `cbor:"missed"`             // what happens to slots that could not be started
	Enabled     bool            `cbor:"enabled"`
	Paused      bool            `cbor:"paused,omitempty"`
	PausedUntil Time            `cbor:"paused_until,omitempty"` // end of the pause; 0 means until it is resumed

	// BothDays requires that both the day of the month and the weekday match, as in cron for
	// steps such as */2. Before version 3, one match was enough.
	BothDays bool `cbor:"both_days,omitempty" since:"3"`
}

// PausedAt reports whether the schedule is paused at a moment.
func (s *Schedule) PausedAt(now Time) bool {
	return s.Paused && (s.PausedUntil == 0 || now < s.PausedUntil)
}

// Delay returns how long after a slot a task starts. It is a part of the jitter, and the
// same on every manager.
func (s *Schedule) Delay(task string, slot Time) time.Duration {
	return options.JitterDelay(s.Jitter, task, int64(slot))
}

// Slots parses the times of the schedule.
func (s *Schedule) Slots() (*calendar.Slots, error) {
	slots, err := calendar.New(s.Cron, s.Calendar, s.Zone, s.BothDays)
	if err != nil {
		return nil, Errorf(Invalid, "%v", err)
	}
	return slots, nil
}

// Missed is what happens to slots that passed while nobody could start them.
type Missed string

// The rules for missed slots.
const (
	RunOnce Missed = "run_once" // one backup for all of them
	Skip    Missed = "skip"
)

var schedules = table.Define(table.Schema[Schedule]{
	Name:    "schedules",
	Meta:    func(s *Schedule) *Meta { return &s.Meta },
	Label:   func(s *Schedule) *string { return &s.Name },
	Indexes: []table.Index[Schedule]{table.ByLabel(func(s *Schedule) *string { return &s.Name })},
	Texts: func(s *Schedule, emit func(string)) {
		emit(s.Cron)
		emit(s.Zone)
	},
})

func (*Schedule) define() (schema table.AnySchema, commands []kind) {
	return schedules, []kind{
		command[CreateSchedule]("schedule.create", 1, DataWrite, "system"),
		command[UpdateSchedule]("schedule.update", 1, DataWrite, ""),
		command[RemoveSchedule]("schedule.remove", 1, DataWrite, ""),
	}
}

func (tx *Tx) checkSchedule(s *Schedule) error {
	if err := s.check(); err != nil {
		return err
	}
	return checkNameFree(tx.Schedules, "schedule", s.ID, s.Name)
}

// check sets the defaults of a schedule and validates it, apart from the cron expression
// and the time zone. The API has checked those, and plans skip a schedule that they cannot
// parse.
func (s *Schedule) check() error {
	if err := check.Name(s.Name); err != nil {
		return err
	}
	if err := options.CheckTimes(s.Cron, s.Calendar, s.Window, s.Jitter); err != nil {
		return err
	}
	if !s.Paused {
		s.PausedUntil = 0
	}
	if s.Zone == "" {
		s.Zone = "UTC"
	}
	if s.Missed == "" {
		s.Missed = RunOnce
	}
	if !slices.Contains([]Missed{RunOnce, Skip}, s.Missed) {
		return invalidField("missed", "%q is not one of run_once, skip", s.Missed)
	}
	return nil
}

// CreateSchedule creates a schedule.
type CreateSchedule struct {
	ID       string `cbor:"id"`
	Name     string `cbor:"name"`
	Cron     string `cbor:"cron"`
	Zone     string `cbor:"zone,omitempty"`
	Missed   Missed `cbor:"missed,omitempty"`
	Disabled bool   `cbor:"disabled,omitempty"`

	Calendar []calendar.Rule `cbor:"calendar,omitempty"` // instead of a cron expression
	Window   time.Duration   `cbor:"window,omitempty"`
	Jitter   time.Duration   `cbor:"jitter,omitempty"`
}

// row returns the schedule that the command creates in a version of the state.
func (c *CreateSchedule) row(version int) *Schedule {
	return &Schedule{Meta: Meta{ID: c.ID}, Name: c.Name, Cron: c.Cron, Calendar: c.Calendar, Zone: c.Zone,
		Window: c.Window, Jitter: c.Jitter, Missed: c.Missed, Enabled: !c.Disabled, BothDays: version >= 3 && calendar.StepsDays(c.Cron)}
}

// Preview returns the schedule that the command would create in a version of the state, or
// the error that it would cause. It does not check whether the name is free.
func (c *CreateSchedule) Preview(version int) (*Schedule, error) {
	s := c.row(version)
	return s, s.check()
}

func (c *CreateSchedule) newName() string { return c.Name }

func (c *CreateSchedule) apply(tx *Tx) (string, error) {
	if err := checkNewID(tx.Schedules, "schedule", c.ID); err != nil {
		return "", err
	}
	s := c.row(tx.Version())
	if err := tx.checkSchedule(s); err != nil {
		return "", err
	}
	put(tx, tx.Schedules, s)
	return s.ID, nil
}

// UpdateSchedule changes a schedule. Slots before the change and during a pause are not
// caught up. A calendar replaces a cron expression, and the other way round.
type UpdateSchedule struct {
	ID      string      `cbor:"id"`
	IfIndex uint64      `cbor:"if_index,omitempty"`
	Name    Opt[string] `cbor:"name,omitempty"`
	Cron    Opt[string] `cbor:"cron,omitempty"`
	Zone    Opt[string] `cbor:"zone,omitempty"`
	Missed  Opt[Missed] `cbor:"missed,omitempty"`
	Enabled Opt[bool]   `cbor:"enabled,omitempty"`

	Calendar    Opt[[]calendar.Rule] `cbor:"calendar,omitempty"`
	Window      Opt[time.Duration]   `cbor:"window,omitempty"`
	Jitter      Opt[time.Duration]   `cbor:"jitter,omitempty"`
	Paused      Opt[bool]            `cbor:"paused,omitempty"`
	PausedUntil Opt[Time]            `cbor:"paused_until,omitempty"`
}

func (c *UpdateSchedule) newName() string { return valueOf(c.Name) }

func (c *UpdateSchedule) apply(tx *Tx) (string, error) {
	old, ok := tx.Schedules.Get(c.ID)
	if !ok {
		return "", notFound("schedule", c.ID)
	}
	if err := checkUnchanged(&old.Meta, c.IfIndex); err != nil {
		return "", err
	}
	if err := tx.checkAccess(tx.GuardsOf(old)...); err != nil {
		return "", err
	}
	s := *old
	c.change(&s)
	if c.Cron != nil || c.Calendar != nil {
		s.BothDays = tx.Version() >= 3 && calendar.StepsDays(s.Cron)
	}
	if s.Paused && s.PausedUntil != 0 && (s.PausedUntil <= tx.At || s.PausedUntil > tx.At.Add(options.MaxSpan)) {
		return "", invalidField("paused_until", "must lie ahead, by at most %s", options.MaxSpan)
	}
	if err := tx.checkSchedule(&s); err != nil {
		return "", err
	}
	put(tx, tx.Schedules, &s)
	moved := s.Cron != old.Cron || s.BothDays != old.BothDays || s.Zone != old.Zone || c.Calendar != nil
	if moved || s.Enabled && !old.Enabled || old.PausedAt(tx.At) && !s.PausedAt(tx.At) {
		tx.skipSlots(s.ID)
	}
	return s.ID, nil
}

func (c *UpdateSchedule) change(s *Schedule) {
	set(&s.Name, c.Name)
	if c.Cron != nil && *c.Cron != "" {
		s.Calendar = nil
	}
	if c.Calendar != nil && len(*c.Calendar) > 0 {
		s.Cron = ""
	}
	set(&s.Cron, c.Cron)
	set(&s.Calendar, c.Calendar)
	set(&s.Zone, c.Zone)
	set(&s.Window, c.Window)
	set(&s.Jitter, c.Jitter)
	set(&s.Missed, c.Missed)
	set(&s.Enabled, c.Enabled)
	if c.Paused != nil {
		s.Paused, s.PausedUntil = *c.Paused, 0
	}
	set(&s.PausedUntil, c.PausedUntil)
}

// skipSlots makes all tasks of a schedule begin with the next slot.
func (tx *Tx) skipSlots(schedule string) {
	var bound []*Task
	for t := range tx.Tasks.By("schedule", schedule) {
		bound = append(bound, t)
	}
	for _, t := range bound {
		n := *t
		n.LastSlot = max(n.LastSlot, tx.At)
		put(tx, tx.Tasks, &n)
	}
}

// RemoveSchedule removes a schedule that no task uses.
type RemoveSchedule struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

func (c *RemoveSchedule) apply(tx *Tx) (string, error) {
	s, ok := tx.Schedules.Get(c.ID)
	if !ok {
		return "", notFound("schedule", c.ID)
	}
	if err := checkUnchanged(&s.Meta, c.IfIndex); err != nil {
		return "", err
	}
	if err := tx.checkAccess(tx.GuardsOf(s)...); err != nil {
		return "", err
	}
	if n := tx.Tasks.Count("schedule", s.ID); n > 0 {
		return "", Errorf(Conflict, "schedule %s is used by %d tasks", s.Name, n)
	}
	drop(tx, tx.Schedules, s.ID)
	tx.dropACL(Object{Noun: schedules.Name, ID: s.ID})
	return s.ID, nil
}
