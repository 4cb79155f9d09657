package fsm

import (
	"cmp"
	"time"

	"bcm/fsm/calendar"
	"bcm/internal/backoff"
)

// TaskOptions controls how the backups of a task run: their priority, time limits and retries,
// the commands before and after them, and their bandwidth.
type TaskOptions struct {
	Labels map[string]string `cbor:"labels,omitempty"`
	// of two waiting backups, the one with the greater priority starts first
	Priority   int8          `cbor:"priority,omitempty"`
	MaxRuntime time.Duration `cbor:"max_runtime,omitempty"` // of an attempt, which then fails; 0 means no limit
	Retry      Retry         `cbor:"retry,omitzero"`
	Bandwidth  []Bandwidth   `cbor:"bandwidth,omitempty"`
	// command and arguments, run on the backup manager before the backup
	Pre       []string       `cbor:"pre,omitempty"`
	Post      []string       `cbor:"post,omitempty"`       // run after the backup, whatever its result
	HookLimit time.Duration  `cbor:"hook_limit,omitempty"` // time limit of each command; 0 is DefaultHookLimit
	Commands  CommandOptions `cbor:"commands,omitempty" since:"2"`

	// MaxAge is how old the newest good backup may become; 0 derives it from the schedule.
	MaxAge time.Duration `cbor:"max_age,omitempty" since:"5"`

	// Readers is how many backup managers may read the source at once.
	Readers Readers `cbor:"readers,omitempty" since:"7"`
	// MaxReads limits the simultaneous operations on the source, for all readers together; 0 is automatic.
	MaxReads int `cbor:"max_reads,omitempty" since:"7"`

	Drill DrillCheck `cbor:"drill,omitzero" since:"14"`
}

// TaskOptionsChange has the fields of a [TaskOptions] that should change.
type TaskOptionsChange struct {
	Labels     *map[string]string `cbor:"labels,omitempty"`
	Priority   *int8              `cbor:"priority,omitempty"`
	MaxRuntime *time.Duration     `cbor:"max_runtime,omitempty"`
	Retry      *Retry             `cbor:"retry,omitempty"`
	Bandwidth  *[]Bandwidth       `cbor:"bandwidth,omitempty"`
	Pre        *[]string          `cbor:"pre,omitempty"`
	Post       *[]string          `cbor:"post,omitempty"`
	HookLimit  *time.Duration     `cbor:"hook_limit,omitempty"`
	User       *string            `cbor:"command_user,omitempty" since:"2"`
	// secrets that are not named stay; one without a value is removed
	Secrets []Secret       `cbor:"secrets,omitempty" since:"2"`
	MaxAge  *time.Duration `cbor:"max_age,omitempty" since:"5"`

	Readers  *Readers `cbor:"readers,omitempty" since:"7"`
	MaxReads *int     `cbor:"max_reads,omitempty" since:"7"`

	DrillCheck   *string        `cbor:"drill_check,omitempty" since:"14"`
	DrillNode    *string        `cbor:"drill_node,omitempty" since:"14"` // id or name
	DrillTimeout *time.Duration `cbor:"drill_timeout,omitempty" since:"14"`
}

// Apply changes the options in to.
func (c *TaskOptionsChange) Apply(to *TaskOptions) {
	SetIfGiven(&to.Labels, c.Labels)
	SetIfGiven(&to.Priority, c.Priority)
	SetIfGiven(&to.MaxRuntime, c.MaxRuntime)
	SetIfGiven(&to.Retry, c.Retry)
	SetIfGiven(&to.Bandwidth, c.Bandwidth)
	SetIfGiven(&to.Pre, c.Pre)
	SetIfGiven(&to.Post, c.Post)
	SetIfGiven(&to.HookLimit, c.HookLimit)
	SetIfGiven(&to.MaxAge, c.MaxAge)
	SetIfGiven(&to.Readers, c.Readers)
	SetIfGiven(&to.MaxReads, c.MaxReads)
	SetIfGiven(&to.Commands.User, c.User)
	SetIfGiven(&to.Drill.Script, c.DrillCheck)
	SetIfGiven(&to.Drill.Node, c.DrillNode)
	SetIfGiven(&to.Drill.Timeout, c.DrillTimeout)

	if len(c.Secrets) > 0 {
		to.Commands.merge(c.Secrets)
	}
}

// Replaced returns those of the present options that the change sets.
func (c *TaskOptionsChange) Replaced(present *TaskOptions) (o TaskOptions) {
	o.Labels = ReplacedBy(c.Labels, present.Labels)
	o.Priority = ReplacedBy(c.Priority, present.Priority)
	o.MaxRuntime = ReplacedBy(c.MaxRuntime, present.MaxRuntime)
	o.Retry = ReplacedBy(c.Retry, present.Retry)
	o.Bandwidth = ReplacedBy(c.Bandwidth, present.Bandwidth)
	o.Pre = ReplacedBy(c.Pre, present.Pre)
	o.Post = ReplacedBy(c.Post, present.Post)
	o.HookLimit = ReplacedBy(c.HookLimit, present.HookLimit)
	o.MaxAge = ReplacedBy(c.MaxAge, present.MaxAge)
	o.Readers = ReplacedBy(c.Readers, present.Readers)
	o.MaxReads = ReplacedBy(c.MaxReads, present.MaxReads)
	o.Commands.User = ReplacedBy(c.User, present.Commands.User)
	o.Drill.Script = ReplacedBy(c.DrillCheck, present.Drill.Script)
	o.Drill.Node = ReplacedBy(c.DrillNode, present.Drill.Node)
	o.Drill.Timeout = ReplacedBy(c.DrillTimeout, present.Drill.Timeout)

	if len(c.Secrets) > 0 {
		o.Commands.Secrets = present.Commands.Secrets
	}

	return o
}

// MaxOptionSpan bounds time limits, pauses and similar durations.
const MaxOptionSpan = 366 * 24 * time.Hour

// DefaultHookLimit is the time limit of the commands before and after a backup, unless the
// task sets another one.
const DefaultHookLimit = 10 * time.Minute

// Retry says how often a failed backup is tried again. The delay doubles with each attempt.
type Retry struct {
	Attempts int32         `cbor:"attempts,omitempty"` // in total; 0 and 1 mean no retry
	Pause    time.Duration `cbor:"pause,omitempty"`    // before the second attempt
}

// Bounds on retries.
const (
	maxRetries   = 100
	minPause     = time.Second
	defaultPause = time.Minute
	longestPause = 6 * time.Hour
)

// Delay returns the time between the end of an attempt and the next one.
func (r Retry) Delay(attempt int32) time.Duration {
	return backoff.Delay(max(r.Pause, minPause), max(r.Pause, longestPause), int(attempt))
}

// Bandwidth limits how many bytes a second a backup may write to storage, always or at some
// time of the day. When several limits apply, the lowest counts.
type Bandwidth struct {
	Rate int64 `cbor:"rate" json:"rate"`
	// such as 08:00; when From and To are empty, the limit always applies
	From string `cbor:"from,omitempty" json:"from,omitempty"`
	To   string `cbor:"to,omitempty" json:"to,omitempty"`     // a time before From is on the next day
	Zone string `cbor:"zone,omitempty" json:"zone,omitempty"` // an IANA name, checked by the API; UTC when empty
}

// minRate is the lowest rate with which a backup can be expected to finish.
const minRate = 1 << 10

// At returns the rate at a moment, 0 when it is not limited, and how long it stays that way
// at least. The caller looks up the time zone.
func (b *Bandwidth) At(now time.Time, zone *time.Location) (rate int64, rest time.Duration) {
	from, err := calendar.TimeOfDay(b.From)
	to, err2 := calendar.TimeOfDay(b.To)
	if b.From == b.To || err != nil || err2 != nil {
		return b.Rate, 24 * time.Hour
	}

	local := now.In(zone)
	clock := time.Duration(local.Hour())*time.Hour + time.Duration(local.Minute())*time.Minute +
		time.Duration(local.Second())*time.Second + time.Duration(local.Nanosecond())
	until := func(edge time.Duration) time.Duration {
		if edge <= clock {
			edge += 24 * time.Hour
		}
		return edge - clock
	}

	rest = min(until(from), until(to))
	inside := from <= clock && clock < to
	if to < from {
		inside = clock >= from || clock < to
	}
	if inside {
		return b.Rate, rest
	}

	return 0, rest
}

// Check sets the defaults of the options and validates them.
func (c *TaskOptions) Check() error {
	switch {
	case c.Priority < -100 || c.Priority > 100:
		return InvalidField("priority", "must lie between -100 and 100")
	case !zeroOrBetween(c.MaxRuntime, time.Minute, MaxOptionSpan):
		return InvalidField("max_runtime", "must lie between 1m and %s, or be 0 for no limit", MaxOptionSpan)
	case c.Retry.Attempts < 0 || c.Retry.Attempts > maxRetries:
		return InvalidField("retry.attempts", "must lie between 0 and %d", maxRetries)
	case !zeroOrBetween(c.Retry.Pause, minPause, MaxOptionSpan):
		return InvalidField("retry.pause", "must lie between %s and %s", minPause, MaxOptionSpan)
	case !zeroOrBetween(c.HookLimit, time.Second, 24*time.Hour):
		return InvalidField("command_timeout", "must lie between 1s and 24h, or be 0 for %s", DefaultHookLimit)
	case !zeroOrBetween(c.MaxAge, time.Minute, MaxOptionSpan):
		return InvalidField("max_age", "must lie between 1m and %s, or be 0 to derive it from the schedule",
			MaxOptionSpan)
	case len(c.Bandwidth) > calendar.MaxRules:
		return InvalidField("bandwidth", "takes at most %d limits", calendar.MaxRules)
	case c.MaxReads < 0 || c.MaxReads > MaxReads:
		return InvalidField("max_reads", "must lie between 1 and %d, or be 0 for automatic", MaxReads)
	}

	if err := cmp.Or(c.Readers.Check(), c.Drill.validate()); err != nil {
		return err
	}

	if c.Retry.Attempts > 1 && c.Retry.Pause == 0 {
		c.Retry.Pause = defaultPause
	}

	for _, b := range c.Bandwidth {
		if err := b.check(); err != nil {
			return err
		}
	}

	if err := checkHook("pre", c.Pre); err != nil {
		return err
	}
	if err := checkHook("post", c.Post); err != nil {
		return err
	}
	if err := c.Commands.Check(); err != nil {
		return err
	}

	return CheckLabels(c.Labels)
}

func (b *Bandwidth) check() error {
	if b.Rate < minRate {
		return InvalidField("bandwidth", "the rate must be at least %d bytes a second", minRate)
	}
	if b.From == "" && b.To == "" {
		return nil
	}

	for _, text := range []string{b.From, b.To} {
		if _, err := calendar.TimeOfDay(text); err != nil {
			return InvalidField("bandwidth", "%q is not a time of day; an example is 08:00", text)
		}
	}

	if b.From == b.To {
		return InvalidField("bandwidth", "from and to are the same; leave both out for a limit at all times")
	}

	return nil
}

func checkHook(field string, command []string) error {
	if len(command) > 0 && command[0] == "" {
		return InvalidField(field, "must begin with the name of a program")
	}

	size := 0
	for _, arg := range command {
		size += len(arg)
	}

	if size > 64<<10 {
		return InvalidField(field, "is longer than 64 KiB")
	}

	return nil
}

// zeroOrBetween reports whether an optional duration is unset or within its bounds.
func zeroOrBetween(d, low, high time.Duration) bool { return d == 0 || (d >= low && d <= high) }
