package fsm

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"time"

	"bcm/fsm/calendar"
	"bcm/fsm/table"
)

// CheckTimes returns an error when the times of a schedule don't fit together. It does not parse
// the cron expression.
func CheckTimes(cron string, rules []calendar.Rule, window, jitter time.Duration) error {
	switch {
	case cron == "" && len(rules) == 0:
		return InvalidField("cron", "a schedule needs a cron expression or a calendar")
	case cron != "" && len(rules) > 0:
		return InvalidField("cron", "a schedule has a cron expression or a calendar, not both")
	case len(rules) > calendar.MaxRules:
		return InvalidField("calendar", "takes at most %d rules", calendar.MaxRules)
	case !zeroOrBetween(window, time.Minute, MaxOptionSpan):
		return InvalidField("window", "must lie between 1m and %s, or be 0 for no limit", MaxOptionSpan)
	case jitter < 0 || jitter > 24*time.Hour:
		return InvalidField("jitter", "must lie between 0 and 24h")
	case window > 0 && jitter >= window:
		return InvalidField("jitter", "must be shorter than the window, %s", window)
	}

	for i := range rules {
		if err := rules[i].Check(); err != nil {
			return InvalidField("calendar", "%v", err)
		}
	}

	return nil
}

// JitterDelay returns the part of a schedule's jitter by which a task starts after a slot.
func JitterDelay(jitter time.Duration, task string, slot int64) time.Duration {
	if jitter < time.Second {
		return 0
	}

	sum := sha256.Sum256(binary.BigEndian.AppendUint64([]byte(task), uint64(slot)))
	return time.Duration(binary.BigEndian.Uint64(sum[:])%uint64(jitter/time.Second)) * time.Second
}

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
	Missed      MissedRuns    `cbor:"missed"`           // what happens to slots that could not be started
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
	return JitterDelay(s.Jitter, task, int64(slot))
}

// Slots parses the times of the schedule.
func (s *Schedule) Slots() (*calendar.Slots, error) {
	slots, err := calendar.New(s.Cron, s.Calendar, s.Zone, s.BothDays)
	if err != nil {
		return nil, Errorf(Invalid, "%v", err)
	}
	return slots, nil
}

// MissedRuns is what happens to slots that passed while nobody could start them.
type MissedRuns string

// The rules for missed slots.
const (
	RunMissedOnce MissedRuns = "run_once" // one backup for all of them
	SkipMissed    MissedRuns = "skip"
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
	if err := CheckName(s.Name); err != nil {
		return err
	}
	if err := CheckTimes(s.Cron, s.Calendar, s.Window, s.Jitter); err != nil {
		return err
	}
	if !s.Paused {
		s.PausedUntil = 0
	}
	if s.Zone == "" {
		s.Zone = "UTC"
	}
	if s.Missed == "" {
		s.Missed = RunMissedOnce
	}
	if !slices.Contains([]MissedRuns{RunMissedOnce, SkipMissed}, s.Missed) {
		return InvalidField("missed", "%q is not one of run_once, skip", s.Missed)
	}

	return nil
}

// NewSchedule has the settings with which a schedule is created.
type NewSchedule struct {
	ID       string     `cbor:"id"`
	Name     string     `cbor:"name"`
	Cron     string     `cbor:"cron"`
	Zone     string     `cbor:"zone,omitempty"`
	Missed   MissedRuns `cbor:"missed,omitempty"`
	Disabled bool       `cbor:"disabled,omitempty"`

	Calendar []calendar.Rule `cbor:"calendar,omitempty"` // instead of a cron expression
	Window   time.Duration   `cbor:"window,omitempty"`
	Jitter   time.Duration   `cbor:"jitter,omitempty"`
}
