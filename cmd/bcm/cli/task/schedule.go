package task

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/spec"
)

func schedules(a *command.App) *cobra.Command {
	var filter client.ListSchedulesParams
	return usage.Group("schedule", "Manage schedules, which start tasks",
		command.List(a, command.Listing[client.Schedule]{
			Noun:    "schedules",
			Request: command.Query(command.API.ListSchedules, &filter),
			Columns: scheduleColumns,
			ID:      func(s client.Schedule) string { return s.Id },
			Filters: []command.Filter{
				command.YesNoFilter(&filter.Enabled, "enabled",
					"true: only enabled schedules; false: only disabled ones"),
				command.OriginFilter(&filter.Origin),
			},
		}),
		command.Show(a, command.Object[client.Schedule]{
			Noun:    "schedule",
			Request: command.ByRef(command.API.GetSchedule),
			Fields:  scheduleFields,
		}),
		scheduleAdd(a), scheduleUpdate(a), schedulePause(a), scheduleResume(a), scheduleNext(a), schedulePreview(a),
		command.Remove(a, command.Removal{
			Noun:    "schedule",
			Request: command.ByRef(command.API.RemoveSchedule),
			Short:   "Remove a schedule that no task uses",
		}),
	)
}

func scheduleColumns(a *command.App) []format.Column[client.Schedule] {
	return []format.Column[client.Schedule]{
		{Title: "name", Cell: func(s client.Schedule) string { return s.Name }},
		{Title: "when", Cell: func(s client.Schedule) string { return scheduleText(s, "; ") }},
		{Title: "zone", Cell: func(s client.Schedule) string { return s.Zone }},
		{Title: "missed runs", Cell: func(s client.Schedule) string { return s.Missed }},
		{
			Title:    "state",
			Cell:     scheduleState,
			IsStatus: true,
		},
		{
			Title:      "tasks",
			Cell:       func(s client.Schedule) string { return format.Count(s.Tasks) },
			AlignRight: true,
		},
		{Title: "next", Cell: func(s client.Schedule) string { return nextRunText(a, s) }},
		{Title: "origin", Cell: func(s client.Schedule) string { return format.Origin(s.Origin, s.Stale) }},
	}
}

// scheduleState returns whether a schedule is enabled, disabled or paused.
func scheduleState(s client.Schedule) string {
	if s.Paused {
		return "paused"
	}
	return format.Enabled(s.Enabled)
}

// scheduleText formats the cron expression or the calendar of a schedule.
func scheduleText(s client.Schedule, separator string) string {
	texts := make([]string, 0, len(s.Calendar))
	for _, r := range s.Calendar {
		texts = append(texts, spec.RuleText(calendar.Rule{
			Weekdays: format.Value(r.Weekdays),
			Nth:      int(format.Value(r.Nth)),
			Day:      int(format.Value(r.Day)),
			At:       r.At,
		}))
	}
	return cmp.Or(s.Cron, strings.Join(texts, separator))
}

// nextRunText returns when a schedule starts its tasks next.
func nextRunText(a *command.App, s client.Schedule) string {
	if s.NextAt == nil {
		return ""
	}
	return a.Ago(*s.NextAt)
}

func scheduleFields(a *command.App, s client.Schedule) []format.Field {
	return []format.Field{
		{"Name", s.Name},
		{"ID", s.Id},
		{"When", scheduleText(s, "\n")},
		{"Time zone", s.Zone},
		{"Window", cmp.Or(s.Window, defaultUnlessRemote(s.SeenAt, "no limit"))},
		{"Jitter", s.Jitter},
		{"Missed runs", s.Missed},
		{"State", scheduleState(s)},
		{"Paused until", a.Time(format.Value(s.PausedUntil))},
		{"Tasks", format.Count(s.Tasks)},
		{"Next", a.Time(format.Value(s.NextAt))},
		{"Origin", format.Origin(s.Origin, s.Stale)},
		{"Changed", a.Time(s.UpdatedAt)},
	}
}

// scheduleFlags are the flags that describe a schedule.
type scheduleFlags struct {
	name, cron, zone, missed, window, jitter string
	enabled                                  bool
	calendarRules                            []string
}

func (s *scheduleFlags) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&s.cron, "cron", "", "cron expression: minute, hour, day, month and weekday, such as '30 2 * * 1-5'")
	f.StringArrayVar(&s.calendarRules, "on", nil,
		"calendar rule instead of --cron: 'daily 02:30', 'mon,fri 18:00 22:00', 'day 15 02:30', "+
			"'last day 23:00' or 'first sun 02:30'; may be repeated")
	f.StringVar(&s.zone, "zone", "", "time zone, such as Europe/Berlin (default for a new schedule: yours)")
	f.StringVar(&s.window, "window", "",
		"how late a backup may still start or be retried, such as 4h (default: no limit)")
	f.StringVar(&s.jitter, "jitter", "", "spread the tasks of a planned time over this long, such as 15m")
	f.StringVar(&s.missed, "missed", "", "how to treat missed runs, which could not start on time: run_once or skip")
	f.BoolVar(&s.enabled, "enabled", true, "let the schedule start tasks")
	command.FlagValues(cmd, "missed", []string{string(fsm.RunMissedOnce), string(fsm.SkipMissed)})
}

// scheduleBody is the body of a request that changes a schedule.
type scheduleBody struct {
	client.ScheduleChange
	nested command.Nested
}

// input returns the body for a new schedule.
func (b scheduleBody) input(name string) client.ScheduleInput {
	return client.ScheduleInput{
		Name:    name,
		Cron:    b.Cron,
		Zone:    b.Zone,
		Window:  b.Window,
		Jitter:  b.Jitter,
		Missed:  b.Missed,
		Enabled: b.Enabled,
	}
}

func (s *scheduleFlags) body(cmd *cobra.Command) (scheduleBody, error) {
	var body scheduleBody
	if err := usage.ExclusiveFlags(cmd, "cron", "on"); err != nil {
		return body, err
	}

	body.Cron = command.Given(cmd, "cron", s.cron)
	if len(s.calendarRules) > 0 {
		rules, err := spec.ParseRules(s.calendarRules)
		if err != nil {
			return body, usage.Errorf("--on %v", err)
		}
		body.nested.Calendar = &rules
	}

	body.Zone = command.Given(cmd, "zone", s.zone)
	body.Window = command.Given(cmd, "window", s.window)
	body.Jitter = command.Given(cmd, "jitter", s.jitter)
	body.Missed = command.Given(cmd, "missed", s.missed)
	body.Enabled = command.Given(cmd, "enabled", s.enabled)

	return body, nil
}

// creationBody returns the request body for a new schedule.
func (s *scheduleFlags) creationBody(cmd *cobra.Command) (scheduleBody, error) {
	body, err := s.body(cmd)
	if err == nil && body.Cron == nil && body.nested.Calendar == nil {
		err = usage.Errorf("%s needs --cron or --on\nUsage: %s", cmd.CommandPath(), cmd.UseLine())
	}
	return body, err
}

func scheduleAdd(a *command.App) *cobra.Command {
	var s scheduleFlags
	var r command.Output
	cmd := &cobra.Command{
		Use:   "add NAME --cron EXPRESSION",
		Short: "Add a schedule",
		Long: `Add a schedule, with a cron expression or a calendar.

When clocks go forward, a skipped time of day runs at the first moment afterwards. When
they go back, a repeated time of day runs once, the first time. Hourly schedules follow the
time that has passed.`,
		Example: `  bcm schedule add nightly --cron '30 2 * * *' --zone Europe/Berlin --window 4h
  bcm schedule add monthly --on 'first sun 02:30' --on 'last day 23:00' --jitter 30m`,
		Args: usage.Args("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			body, err := s.creationBody(cmd)
			if err != nil {
				return err
			}

			body.Zone = cmp.Or(body.Zone, new(a.LocalZone()))
			data, err := command.Read(
				a.API().CreateSchedule(cmd.Context(), nil, body.input(args[0]), body.nested.Add))
			if err != nil {
				return err
			}

			return r.Write(cmd, data, "schedule %s is added", args[0])
		},
	}

	s.flags(cmd)
	r.Flags(cmd)
	return cmd
}

func scheduleUpdate(a *command.App) *cobra.Command {
	var s scheduleFlags
	var r command.Output
	var yes bool
	cmd := &cobra.Command{
		Use:   "update SCHEDULE",
		Short: "Change a schedule; earlier missed runs are not caught up",
		Args:  usage.Args("SCHEDULE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			body, err := s.body(cmd)
			if err != nil {
				return err
			}

			body.Name = command.Given(cmd, "name", s.name)
			if err := command.CheckChange(cmd, body); err != nil {
				return err
			}

			data, err := a.SendConfirmed(cmd, yes, func(given command.Confirmations) ([]byte, error) {
				params := &client.UpdateScheduleParams{BcmKeepBackups: given.KeepBackups}
				return command.Read(
					a.API().UpdateSchedule(cmd.Context(), args[0], params, body.ScheduleChange, body.nested.Add))
			})
			if err != nil {
				return err
			}

			return r.Write(cmd, data, "schedule %s is changed", args[0])
		},
	}

	s.flags(cmd)
	cmd.Flags().StringVar(&s.name, "name", "", "another name")
	command.YesFlag(cmd, &yes)
	r.Flags(cmd)

	return cmd
}
