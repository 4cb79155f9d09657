package taskapi

import (
	"time"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/standard"
	"bcm/fsm/table"
	"bcm/pki"
)

// ScheduleInput creates a schedule.
type ScheduleInput struct {
	Name string `json:"name"`

	// Minute, hour, day of month, month and day of week; or a shortcut such as @daily
	Cron string `json:"cron,omitempty" example:"30 2 * * *"`

	// IANA time zone, such as Europe/Berlin; default UTC
	Zone string `json:"zone,omitempty"`

	// Policy for slots that could not be started: run_once (default) or skip
	Missed string `json:"missed,omitempty"`

	// Default true
	Enabled *bool `json:"enabled,omitempty"`

	// Rules that define the slots, instead of a cron expression
	Calendar []Rule `json:"calendar,omitempty"`

	// Period after its slot in which a run may still start; default no limit
	Window string `json:"window,omitempty" example:"4h"`

	// Period over which the tasks of a slot are spread
	Jitter string `json:"jitter,omitempty" example:"15m"`

	// Take cron and jitter from the standard schedule with this name: hourly, nightly or weekly
	Standard bool `json:"standard,omitempty"`
}

// ScheduleChange changes a schedule. Absent fields stay as they are.
type ScheduleChange struct {
	Name    *string `json:"name,omitempty"`
	Cron    *string `json:"cron,omitempty"`
	Zone    *string `json:"zone,omitempty"`
	Missed  *string `json:"missed,omitempty"`
	Enabled *bool   `json:"enabled,omitempty"`

	// Rules that replace a cron expression
	Calendar *[]Rule `json:"calendar,omitempty"`

	// Period after its slot in which a run may still start; empty for no limit
	Window *string `json:"window,omitempty"`

	// Period over which the tasks of a slot are spread; empty to start them together
	Jitter *string `json:"jitter,omitempty"`

	Paused *bool `json:"paused,omitempty"`

	// Time at which a pause ends automatically; if absent, it lasts until paused is set to false
	PausedUntil *time.Time `json:"paused_until,omitempty"`
}

// command returns the command that creates the schedule. It checks only what the state does
// not check itself.
func (in *ScheduleInput) command() (*command.CreateSchedule, error) {
	if err := in.fillStandard(); err != nil {
		return nil, err
	}

	if in.Cron != "" || len(in.Calendar) == 0 {
		var err error
		if in.Cron, err = model.NormaliseCron(in.Cron); err != nil {
			return nil, err
		}
	}

	if err := model.CheckZone(in.Zone); err != nil {
		return nil, err
	}

	window, err := rest.ParseDuration("window", in.Window, 0)
	if err != nil {
		return nil, err
	}

	jitter, err := rest.ParseDuration("jitter", in.Jitter, 0)
	if err != nil {
		return nil, err
	}

	return &command.CreateSchedule{
		ID:       pki.NewID(),
		Name:     in.Name,
		Cron:     in.Cron,
		Calendar: storedRules(in.Calendar),
		Zone:     in.Zone,
		Window:   window,
		Jitter:   jitter,
		Missed:   fsm.MissedRuns(in.Missed),
		Disabled: in.Enabled != nil && !*in.Enabled,
	}, nil
}

// fillStandard sets the times of a standard schedule, if the input asks for one.
func (in *ScheduleInput) fillStandard() error {
	s, ok := standard.Schedule(in.Name)
	hasTimes := in.Cron != "" || in.Jitter != "" || len(in.Calendar) > 0

	switch {
	case !in.Standard:
		return nil
	case !ok:
		return rest.Invalid("standard", "the standard schedules are hourly, nightly and weekly")
	case hasTimes:
		return rest.Invalid("standard", "can't be combined with cron, calendar or jitter")
	}

	in.Cron, in.Jitter = s.Cron, s.Jitter.String()
	return nil
}

func createSchedule(c *rest.Call, in *ScheduleInput) (Schedule, error) {
	cmd, err := in.command()
	if err != nil {
		return Schedule{}, err
	}
	return applyScheduleCommand(c, cmd)
}

// command returns the command that changes the schedule.
func (in *ScheduleChange) command() (*command.UpdateSchedule, error) {
	cmd := &command.UpdateSchedule{
		Name:    in.Name,
		Cron:    in.Cron,
		Zone:    in.Zone,
		Missed:  rest.Cast[fsm.MissedRuns](in.Missed),
		Enabled: in.Enabled,
		Paused:  in.Paused,
	}

	if in.Cron != nil && *in.Cron != "" {
		expression, err := model.NormaliseCron(*in.Cron)
		if err != nil {
			return nil, err
		}
		cmd.Cron = &expression
	}

	if in.Zone != nil {
		if err := model.CheckZone(*in.Zone); err != nil {
			return nil, err
		}
	}

	if in.Calendar != nil {
		rules := storedRules(*in.Calendar)
		cmd.Calendar = &rules
	}

	if in.PausedUntil != nil {
		if in.Paused == nil || !*in.Paused {
			return nil, rest.Invalid("paused_until", "requires paused: true")
		}
		until := table.At(*in.PausedUntil)
		cmd.PausedUntil = &until
	}

	var err error
	if cmd.Window, err = optionalDuration("window", in.Window); err != nil {
		return nil, err
	}

	cmd.Jitter, err = optionalDuration("jitter", in.Jitter)
	return cmd, err
}

// optionalDuration parses the duration in a change. It returns nil if the field is absent.
func optionalDuration(field string, text *string) (*time.Duration, error) {
	if text == nil {
		return nil, nil //nolint:nilnil // nil means no change
	}
	d, err := rest.ParseDuration(field, *text, 0)
	return &d, err
}

func updateSchedule(c *rest.Call, in *ScheduleChange) (Schedule, error) {
	cmd, err := in.command()
	if err != nil {
		return Schedule{}, err
	}
	if cmd.ID, cmd.IfIndex, err = rest.ChangeTarget(c, c.View.Schedules, "schedule", scheduleID); err != nil {
		return Schedule{}, err
	}

	before := c.View
	changed, err := applyScheduleCommand(c, cmd)
	for t := range c.View.Tasks.By("schedule", cmd.ID) {
		changed.Deletes = append(changed.Deletes, c.DeletionsSince(before, t.ID)...)
	}

	return changed, err
}
