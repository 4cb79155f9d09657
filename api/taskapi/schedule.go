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
				"Update a schedule", rest.HandleJSON(updateSchedule)).MayDelete(),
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

func removeSchedule(c *rest.Call) error {
	id, index, err := rest.ChangeTarget(c, c.View.Schedules, "schedule", scheduleID)
	if err != nil {
		return err
	}

	_, err = c.Apply(&command.RemoveSchedule{ID: id, IfIndex: index})
	return err
}
