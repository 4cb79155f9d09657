package catalog

import (
	"slices"
	"time"

	"bcm/fsm/calendar"
	"bcm/fsm/check"
	"bcm/fsm/errcode"
	"bcm/fsm/options"
	"bcm/fsm/table"
)

// Schedule says when tasks run: a cron expression or a calendar, in a time zone.
type Schedule struct {
	table.Meta
	Name     string          `cbor:"name"`
	Cron     string          `cbor:"cron"`               // "" with a calendar
	Calendar []calendar.Rule `cbor:"calendar,omitempty"` // a time is a slot if any rule matches it
	Zone     string          `cbor:"zone"`               // an IANA name
	// how long after a slot its runs may start; 0 means no limit
	Window      time.Duration `cbor:"window,omitempty"`
	Jitter      time.Duration `cbor:"jitter,omitempty"` // time over which the tasks of a slot are spread
	Missed      Missed        `cbor:"missed"`           // what happens to slots that could not be started
	Enabled     bool          `cbor:"enabled"`
	Paused      bool          `cbor:"paused,omitempty"`
	PausedUntil table.Time    `cbor:"paused_until,omitempty"` // end of the pause; 0 means until it is resumed

	// BothDays requires that both the day of the month and the weekday match, as in cron for
	// steps such as */2. Before version 3, one match was enough.
	BothDays bool `cbor:"both_days,omitempty" since:"3"`
}

// PausedAt reports whether the schedule is paused at a moment.
func (s *Schedule) PausedAt(now table.Time) bool {
	return s.Paused && (s.PausedUntil == 0 || now < s.PausedUntil)
}

// Delay returns how long after a slot a task starts. It is a part of the jitter, and the
// same on every manager.
func (s *Schedule) Delay(task string, slot table.Time) time.Duration {
	return options.JitterDelay(s.Jitter, task, int64(slot))
}

// Slots parses the times of the schedule.
func (s *Schedule) Slots() (*calendar.Slots, error) {
	slots, err := calendar.New(s.Cron, s.Calendar, s.Zone, s.BothDays)
	if err != nil {
		return nil, errcode.Errorf(errcode.Invalid, "%v", err)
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

// ScheduleSchema describes the table and its indexes.
var ScheduleSchema = table.Define(table.Schema[Schedule]{
	Name:    "schedules",
	Meta:    func(s *Schedule) *table.Meta { return &s.Meta },
	Label:   func(s *Schedule) *string { return &s.Name },
	Indexes: []table.Index[Schedule]{table.ByLabel(func(s *Schedule) *string { return &s.Name })},
	Texts: func(s *Schedule, emit func(string)) {
		emit(s.Cron)
		emit(s.Zone)
	},
})

// NewTable returns an empty table for these rows.
func (*Schedule) NewTable() table.Any { return table.New(ScheduleSchema) }

// Check sets the defaults of a schedule and validates it, apart from the cron expression
// and the time zone. The API has checked those, and plans skip a schedule that they cannot
// parse.
func (s *Schedule) Check() error {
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
		return errcode.InvalidField("missed", "%q is not one of run_once, skip", s.Missed)
	}

	return nil
}

// NewSchedule has the settings with which a schedule is created.
type NewSchedule struct {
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
