package taskapi

import (
	"slices"
	"time"

	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
	"bcm/pki"
)

// Schedule says when tasks run.
type Schedule struct {
	rest.Meta
	Name string `json:"name"`

	// Cron expression; empty if the schedule has a calendar
	Cron string `json:"cron"`

	Zone string `json:"zone"`

	// Policy for slots that could not be started: run_once or skip
	Missed string `json:"missed"`

	Enabled bool `json:"enabled"`

	// Number of tasks that use the schedule
	Tasks int `json:"tasks"`

	// The next slot; null if disabled, or paused without an end
	NextAt *time.Time `json:"next_at"`

	// Rules that define the slots; empty if the schedule has a cron expression
	Calendar []Rule `json:"calendar"`

	// Period after its slot in which a run may still start or be retried, as a duration; empty for no
	// limit
	Window string `json:"window"`

	// Period over which the tasks of a slot are spread, as a duration; empty to start them together
	Jitter string `json:"jitter"`

	// Whether the schedule is paused; slots during a pause are not caught up
	Paused bool `json:"paused"`

	// Time at which the pause ends automatically; null if it has no end
	PausedUntil *time.Time `json:"paused_until"`

	// Only in the answer to a change of the zone: the backups that the retention of its tasks no longer keeps
	Deletes []rest.Deletion `json:"deletes,omitempty"`

	rest.Origin
}

// Rule selects days and the times on them.
type Rule struct {
	// mon, tue, wed, thu, fri, sat or sun; every day if neither weekdays nor day is set
	Weekdays []string `json:"weekdays,omitempty"`

	// Only the 1st to 5th of these weekdays in a month, or -1 for the last
	Nth int `json:"nth,omitempty"`

	// Day of the month, 1 to 31, or -1 for the last; months without this day are skipped
	Day int `json:"day,omitempty"`

	// Times of day, such as 02:30
	At []string `json:"at"`
}

func storedRules(in []Rule) []calendar.Rule {
	out := make([]calendar.Rule, 0, len(in))
	for _, r := range in {
		out = append(out, calendar.Rule(r))
	}
	return out
}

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

func scheduleTable(v *fsm.View) table.Table[fsm.Schedule] { return v.Schedules }
func scheduleMeta(s *fsm.Schedule) *table.Meta            { return &s.Meta }
func scheduleID(s *fsm.Schedule) string                   { return s.ID }

func showSchedule(a *rest.API, v *fsm.View, s *fsm.Schedule) Schedule {
	out := Schedule{
		Meta:     rest.MetaOf(&s.Meta),
		Name:     s.Name,
		Cron:     s.Cron,
		Zone:     s.Zone,
		Missed:   string(s.Missed),
		Enabled:  s.Enabled,
		Tasks:    v.Tasks.Count("schedule", s.ID) + len(serverTasksOf(v, s)),
		NextAt:   model.NextSlot(s, a.Now()),
		Origin:   rest.OriginOf(v, s.ID),
		Calendar: []Rule{},
		Window:   model.FormatDuration(s.Window),
		Jitter:   model.FormatDuration(s.Jitter),
		Paused:   s.PausedAt(table.At(a.Now())),
	}

	for _, r := range s.Calendar {
		out.Calendar = append(out.Calendar, Rule(r))
	}

	if out.Paused {
		out.PausedUntil = model.TimeOrNil(s.PausedUntil)
	}

	return out
}

// serverTasksOf returns the tasks that a schedule of a SEP sesam server starts, or none for a
// schedule of the cluster.
func serverTasksOf(v *fsm.View, s *fsm.Schedule) []*fsm.RemoteObject {
	remote, ok := v.RemoteObjects.Get(s.ID)
	if !ok {
		return nil
	}

	return slices.DeleteFunc(
		sesamsync.RemoteObjectsOf(v.Tables, remote.Server, fsm.ServerTask),
		func(task *fsm.RemoteObject) bool { return !slices.Contains(task.Schedules, remote.Name) },
	)
}

// ScheduleNoun defines schedules.
func ScheduleNoun() rest.Noun[fsm.Schedule, Schedule] {
	return rest.Noun[fsm.Schedule, Schedule]{
		Name:        "schedules",
		Right:       fsm.DataRead,
		OperationID: "listSchedules",
		Summary:     "List schedules",
		HasTopic:    true,
		Table:       scheduleTable,
		Meta:        scheduleMeta,
		Show:        showSchedule,
		RemoteRows:  model.AllForeign(fsm.ServerSchedule, model.ForeignSchedule),
		Redact:      redactSchedule,
		DefaultSort: "name",
		Filters: []listing.Filter[fsm.Schedule]{
			rest.ByOrigin(scheduleMeta),
			listing.Bool("enabled", "Only enabled or only disabled schedules", func(s *fsm.Schedule) bool {
				return s.Enabled
			}),
		},
		Orders: []listing.Order[fsm.Schedule]{
			listing.ByName("name", func(s *fsm.Schedule) string { return s.Name }),
			listing.ByName("cron", func(s *fsm.Schedule) string { return s.Cron }),
			listing.ByName("zone", func(s *fsm.Schedule) string { return s.Zone }),
			listing.ByNumber("enabled", func(s *fsm.Schedule) int64 { return rest.BoolOrder(s.Enabled) }),
			listing.ByCreation("", scheduleMeta),
			listing.ByChange(scheduleMeta),
		},
		Routes: []rest.Route{
			rest.Post("/v1/schedules", fsm.DataWrite, "createSchedule", "Create a schedule",
				rest.Create("/v1/schedules/", createSchedule)),
			rest.Get("/v1/schedules/{schedule}", fsm.DataRead, "getSchedule", "Get a schedule",
				rest.Handle(getSchedule)),
			rest.Patch("/v1/schedules/{schedule}", fsm.DataWrite, "updateSchedule",
				"Update a schedule", rest.HandleJSON(updateSchedule)),
			rest.Delete("/v1/schedules/{schedule}", fsm.DataWrite, "removeSchedule",
				"Delete an unused schedule", rest.NoContent(removeSchedule)),
			rest.Get("/v1/schedules/{schedule}/next", fsm.DataRead, "nextSlots",
				"List the next run times of a schedule", rest.Handle(nextSlots), slotParams()...),
			rest.Post("/v1/schedules/preview", fsm.DataRead, "previewSchedule",
				"Preview the run times of a new schedule", rest.HandleJSON(previewSchedule), slotParams()...),
		},
	}
}

// redactSchedule subtracts the tasks that access lists hide from the user.
func redactSchedule(c *rest.Call, s *fsm.Schedule, shown *Schedule) {
	for t := range c.View.Tasks.By("schedule", s.ID) {
		if !c.Sees(t) {
			shown.Tasks--
		}
	}

	for _, m := range serverTasksOf(c.View, s) {
		if !c.Sees(m) {
			shown.Tasks--
		}
	}
}

func applyScheduleCommand(c *rest.Call, cmd fsm.Command) (Schedule, error) {
	s, err := rest.ApplyAndGet(c, cmd, "schedule", scheduleTable)
	if err != nil {
		return Schedule{}, err
	}
	return rest.ShowTo(c, s, showSchedule, redactSchedule), nil
}

func getSchedule(c *rest.Call) (Schedule, error) {
	if row := rest.FindRemote(c, "schedule", fsm.ServerSchedule, model.ForeignSchedule); row != nil {
		return rest.ShowTo(c, row, showSchedule, redactSchedule), c.MustSee(c.View.GuardsOf(row))
	}

	s, err := rest.FindVisible(c, c.View.Schedules, "schedule")
	if err != nil {
		return Schedule{}, err
	}

	return rest.ShowTo(c, s, showSchedule, redactSchedule), nil
}

// command returns the command that creates the schedule. It checks only what the state does
// not check itself.
func (in *ScheduleInput) command() (*command.CreateSchedule, error) {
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

func removeSchedule(c *rest.Call) error {
	id, index, err := rest.ChangeTarget(c, c.View.Schedules, "schedule", scheduleID)
	if err != nil {
		return err
	}

	_, err = c.Apply(&command.RemoveSchedule{ID: id, IfIndex: index})
	return err
}
