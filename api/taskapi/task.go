package taskapi

import (
	"cmp"
	"slices"
	"time"

	"bcm/api/backupapi"
	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// Task defines what to back up, and how.
type Task struct {
	rest.Meta
	Name string `json:"name"`

	// Name of the client
	Client string `json:"client"`

	Source model.Source `json:"source"`

	// full, incremental, differential or copy. A full backup reads all files, other levels only
	// changed ones. Only new data is stored, and each backup can be restored on its own
	Level string `json:"level"`

	Retention model.Retention `json:"retention"`

	// Name of the schedule; null if the task is only started manually
	Schedule *string `json:"schedule"`

	Enabled bool `json:"enabled"`

	// Names of the backup managers that may run the task; empty leaves the choice to the grid
	Nodes []string `json:"nodes"`

	// Where the task stays if it names no nodes. Absent if its client has an agent, or nothing tells yet
	Home *model.TaskHome `json:"home,omitempty"`

	// Only in the answer to a change of the retention or of the time zone of its days: the backups that it deletes
	Deletes []rest.Deletion `json:"deletes,omitempty"`

	// For a PostgreSQL server: the times that the usable backups can restore, the oldest first
	Covers []model.Span `json:"covers,omitempty"`

	model.TaskOptions
	rest.Origin

	// Next start by its schedule, with the delay of the jitter; absent if there is none, and for a server's task
	NextAt *time.Time `json:"next_at,omitempty"`

	// For a task of a SEP sesam server: its newest ended run, which the list of backups may no longer have
	LastRun *LastRun `json:"last_run,omitempty"`

	// For a task of a SEP sesam server: all that start it
	Events []TaskEvent `json:"events,omitempty"`
}

// LastRun is the result of a task's run on a SEP sesam server.
type LastRun struct {
	Status string    `json:"status"`
	At     time.Time `json:"at"`
}

// TaskInput creates a task. It refers to other objects by id or name.
type TaskInput struct {
	Name   string       `json:"name"`
	Client string       `json:"client"`
	Source model.Source `json:"source"`

	// full, incremental (default), differential or copy
	Level string `json:"level,omitempty"`

	Retention model.Retention `json:"retention,omitzero"`
	Schedule  string          `json:"schedule,omitempty"`

	// true by default
	Enabled *bool `json:"enabled,omitempty"`

	Nodes []string `json:"nodes,omitempty"`

	// Confirm that a path overlaps a folder of another client on the same machine or share
	AllowOverlap bool `json:"allow_overlap,omitempty"`

	// For a client of a SEP sesam server: its media pool. The schedule is the server's then, the level is full by
	// default, and max_age is the only option
	Pool string `json:"pool,omitempty"`

	TaskOptionsInput
}

// TaskChange changes a task. Omitted fields stay the same.
type TaskChange struct {
	Name      *string          `json:"name,omitempty"`
	Source    *model.Source    `json:"source,omitempty"`
	Level     *string          `json:"level,omitempty"`
	Retention *model.Retention `json:"retention,omitempty"`

	// Id or name of the schedule; empty removes the task from its schedule
	Schedule *string `json:"schedule,omitempty"`

	Enabled *bool     `json:"enabled,omitempty"`
	Nodes   *[]string `json:"nodes,omitempty"`

	// Confirm that a path overlaps a folder of another client on the same machine or share
	AllowOverlap bool `json:"allow_overlap,omitempty"`

	// For a task of a SEP sesam server: its media pool. Of several events, the given schedule or level selects one
	Pool *string `json:"pool,omitempty"`

	TaskOptionsInput
}

func taskTable(v *fsm.View) table.Table[fsm.Task] { return v.Tasks }
func taskMeta(t *fsm.Task) *table.Meta            { return &t.Meta }
func taskID(t *fsm.Task) string                   { return t.ID }

func showTask(a *rest.API, v *fsm.View, t *fsm.Task) Task {
	task := Task{
		Meta:        rest.MetaOf(&t.Meta),
		Name:        t.Name,
		Client:      model.ClientName(v, t.Client),
		Source:      model.Source(t.Source),
		Level:       string(t.Level),
		Retention:   model.Retention(t.Retention),
		Enabled:     t.Enabled,
		Nodes:       model.TaskNodeNames(v, t),
		Home:        model.ShowTaskHome(v, t),
		NextAt:      model.NextStart(v, t, a.Now()),
		TaskOptions: model.ShowTaskOptions(v, &t.TaskOptions),
		Origin:      rest.OriginOf(v, t.ID),
	}
	if t.Schedule != "" {
		task.Schedule = rest.NullIfEmpty(model.ScheduleName(v, t.Schedule))
	}
	if t.Source.Is(fsm.PostgresSource) {
		task.Covers = model.ShowSpans(fsm.SpansOf(v.GoodBackups(t.ID)))
	}

	if remote, ok := v.RemoteObjects.Get(t.ID); ok {
		task.addRemote(v, remote)
	}

	return task
}

// TaskNoun defines tasks.
func TaskNoun() rest.Noun[fsm.Task, Task] {
	return rest.Noun[fsm.Task, Task]{
		Name:        "tasks",
		Right:       fsm.DataRead,
		OperationID: "listTasks",
		Summary:     "List tasks",
		HasTopic:    true,
		Table:       taskTable,
		Meta:        taskMeta,
		Show:        showTask,
		Redact:      redactTask,
		DefaultSort: "name",
		RemoteRows:  model.ForeignTasks,
		Filters: []listing.Filter[fsm.Task]{
			rest.ByOrigin(taskMeta),
			rest.ByLabel(func(v *fsm.View, t *fsm.Task) map[string]string {
				return model.LabelsOfTask(v, t.Client, t.ID)
			}),
			listing.Bool("enabled", "Only enabled or only disabled tasks", func(t *fsm.Task) bool {
				return t.Enabled
			}),
			tasksByClient(),
			{
				Name:        "schedule",
				Summary:     "Id or name of the schedule",
				Index:       "schedule",
				KeyedByName: true,
				Key: func(v *fsm.View, value string) (string, error) {
					if s, ok := v.Schedules.Find(value); ok {
						return s.ID, nil
					}
					if model.HasForeign(v, fsm.ServerSchedule, value) {
						return value, nil
					}

					return "", rest.Unknown("schedule", "schedule", value)
				},
				HasInView: func(v *fsm.View, t *fsm.Task, key string) bool {
					m, ok := v.RemoteObjects.Get(t.ID)
					return t.Schedule == key || ok && slices.Contains(m.Schedules, key)
				},
			},
		},
		Orders: []listing.Order[fsm.Task]{
			listing.ByIndexedName("name", func(t *fsm.Task) string { return t.Name }),
			listing.ByComputedText("client", func(v *fsm.View, t *fsm.Task) string {
				return model.ClientName(v, t.Client)
			}),
			listing.ByComputedText("schedule", func(v *fsm.View, t *fsm.Task) string {
				return model.ScheduleName(v, t.Schedule)
			}),
			listing.ByName("level", func(t *fsm.Task) string { return string(t.Level) }),
			listing.ByNumber("priority", func(t *fsm.Task) int64 { return int64(t.Priority) }),
			listing.ByNumber("enabled", func(t *fsm.Task) int64 { return rest.BoolOrder(t.Enabled) }),
			listing.ByCreation("", taskMeta),
			listing.ByChange(taskMeta),
		},
		MatchRelated: func(v *fsm.View, q string) func(t *fsm.Task) bool {
			clients := model.ClientsLike(v, q)
			return func(t *fsm.Task) bool {
				return clients[t.Client] || model.ServerOf(t.ID) != "" && model.AnyContains(q, t.Client)
			}
		},
		Routes: []rest.Route{
			rest.Post("/v1/tasks", fsm.DataWrite, "createTask", "Create a task",
				rest.Create("/v1/tasks/", createTask)),
			rest.Get("/v1/tasks/{task}", fsm.DataRead, "getTask", "Get a task", rest.Handle(getTask)),
			rest.Patch("/v1/tasks/{task}", fsm.DataWrite, "updateTask", "Update a task",
				rest.HandleJSON(updateTask)).MayDelete(),
			rest.Delete("/v1/tasks/{task}", fsm.DataWrite, "removeTask",
				"Delete a task and keep its backups",
				rest.NoContent(removeEither(fsm.ServerTask, removeTask))).MayKeep(),
			rest.Post("/v1/tasks/{task}/retention/preview", fsm.DataRead, "previewRetention",
				"Preview which backups a retention policy keeps", rest.HandleOptionalJSON(previewRetention)),
		},
	}
}

func applyTaskCommand(c *rest.Call, cmd fsm.Command) (Task, error) {
	before := c.View
	t, err := rest.ApplyAndGet(c, cmd, "task", taskTable)
	if err != nil {
		return Task{}, err
	}

	task := showTask(c.API, c.View, t)
	task.Deletes = c.DeletionsSince(before, t.ID)

	return task, nil
}

func getTask(c *rest.Call) (Task, error) {
	switch m, err := findRemote(c, fsm.ServerTask, c.PathParam("task")); {
	case err != nil:
		return Task{}, err
	case m != nil:
		return showForeignTask(c, m, c.MustSeeRow(m))
	}

	t, err := rest.FindVisible(c, c.View.Tasks, "task")
	if err != nil {
		return Task{}, err
	}

	return rest.ShowTo(c, t, showTask, redactTask), nil
}

func createOwnTask(c *rest.Call, in *TaskInput) (Task, error) {
	if err := cmp.Or(in.Source.Check(), checkNotHidden(&in.Source, &in.TaskOptionsInput)); err != nil {
		return Task{}, err
	}

	taskOptions, err := in.options(c)
	if err != nil {
		return Task{}, err
	}

	if err := backupapi.CheckDivisible(c, taskOptions.Readers, in.Client, (*fsm.Source)(&in.Source)); err != nil {
		return Task{}, err
	}

	if err := checkNewTask(c, in); err != nil {
		return Task{}, err
	}

	return applyTaskCommand(c, &command.CreateTask{
		ID:          pki.NewID(),
		Name:        in.Name,
		Client:      in.Client,
		Source:      fsm.Source(in.Source),
		Level:       fsm.Level(in.Level),
		Retention:   fsm.Retention(in.Retention),
		Schedule:    in.Schedule,
		Disabled:    in.Enabled != nil && !*in.Enabled,
		Nodes:       in.Nodes,
		TaskOptions: taskOptions,
	})
}

func updateOwnTask(c *rest.Call, in *TaskChange) (Task, error) {
	if err := cmp.Or(in.Source.Check(), checkNotHidden(in.Source, &in.TaskOptionsInput)); err != nil {
		return Task{}, err
	}

	change, err := in.optionsChange(c)
	if err != nil {
		return Task{}, err
	}

	id, index, err := rest.ChangeTarget(c, c.View.Tasks, "task", taskID)
	if err != nil {
		return Task{}, err
	}

	if err := checkChangedReaders(c, id, change.Readers, (*fsm.Source)(in.Source)); err != nil {
		return Task{}, err
	}

	if err := checkChangedTask(c, id, in); err != nil {
		return Task{}, err
	}

	return applyTaskCommand(c, &command.UpdateTask{
		ID:                id,
		IfIndex:           index,
		Name:              in.Name,
		Source:            (*fsm.Source)(in.Source),
		Level:             rest.Cast[fsm.Level](in.Level),
		Retention:         (*fsm.Retention)(in.Retention),
		Schedule:          in.Schedule,
		Enabled:           in.Enabled,
		Nodes:             in.Nodes,
		TaskOptionsChange: change,
		Request:           c.RequestOfSteps(),
	})
}

// checkChangedReaders refuses a change after which a task would have several readers for a source
// that can't be divided. readers and source are nil if they stay.
func checkChangedReaders(c *rest.Call, id string, readers *fsm.Readers, source *fsm.Source) error {
	t, ok := c.View.Tasks.Get(id)
	unchanged := readers == nil && source == nil
	if unchanged || !ok || !c.Sees(t) {
		return nil
	}

	return backupapi.CheckDivisible(c, *cmp.Or(readers, &t.Readers), t.Client, cmp.Or(source, &t.Source))
}

func removeTask(c *rest.Call) error {
	id, index, err := rest.ChangeTarget(c, c.View.Tasks, "task", taskID)
	if err != nil {
		return err
	}

	_, err = c.Apply(&command.RemoveTask{ID: id, IfIndex: index})
	return err
}
