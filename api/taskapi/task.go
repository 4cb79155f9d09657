package taskapi

import (
	"cmp"
	"slices"

	"bcm/api/divisionapi"
	"bcm/api/foreign"
	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/naming"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/catalog"
	"bcm/fsm/command/catalogcmd"
	"bcm/fsm/options"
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

	// Names of the backup managers that may run the task; empty means any
	Nodes []string `json:"nodes"`

	model.TaskOptions
	rest.Origin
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
	TaskOptionsInput
}

func taskTable(v *fsm.View) fsm.Table[catalog.Task] { return v.Tasks }
func taskMeta(t *catalog.Task) *fsm.Meta            { return &t.Meta }
func taskID(t *catalog.Task) string                 { return t.ID }

func showTask(_ *rest.API, v *fsm.View, t *catalog.Task) Task {
	task := Task{
		Meta:        rest.MetaOf(&t.Meta),
		Name:        t.Name,
		Client:      naming.Client(v, t.Client),
		Source:      model.Source(t.Source),
		Level:       string(t.Level),
		Retention:   model.Retention(t.Retention),
		Enabled:     t.Enabled,
		Nodes:       naming.TaskNodes(v, t),
		TaskOptions: model.ShowTaskOptions(&t.TaskOptions),
		Origin:      rest.OriginOf(v, t.ID),
	}
	if t.Schedule != "" {
		task.Schedule = rest.NullIfEmpty(naming.Schedule(v, t.Schedule))
	}

	return task
}

// TaskNoun defines tasks.
func TaskNoun() rest.Noun[catalog.Task, Task] {
	return rest.Noun[catalog.Task, Task]{
		Name:        "tasks",
		Right:       access.DataRead,
		OperationID: "listTasks",
		Summary:     "List tasks",
		HasTopic:    true,
		Table:       taskTable,
		Meta:        taskMeta,
		Show:        showTask,
		DefaultSort: "name",
		RemoteRows:  foreign.All(fsm.ServerTask, foreign.Task),
		Filters: []listing.Filter[catalog.Task]{
			rest.ByOrigin(taskMeta),
			listing.Bool("enabled", "Only enabled or only disabled tasks", func(t *catalog.Task) bool {
				return t.Enabled
			}),
			rest.ByClient("client", func(t *catalog.Task, key string) bool { return t.Client == key }),
			{
				Name:        "schedule",
				Summary:     "Id or name of the schedule",
				Index:       "schedule",
				KeyedByName: true,
				Key: func(v *fsm.View, value string) (string, error) {
					if s, ok := v.Schedules.Find(value); ok {
						return s.ID, nil
					}
					if foreign.Has(v, fsm.ServerSchedule, value) {
						return value, nil
					}

					return "", rest.Unknown("schedule", "schedule", value)
				},
				HasInView: func(v *fsm.View, t *catalog.Task, key string) bool {
					m, ok := v.RemoteObjects.Get(t.ID)
					return t.Schedule == key || ok && slices.Contains(m.Schedules, key)
				},
			},
		},
		Orders: []listing.Order[catalog.Task]{
			listing.ByIndexedName("name", func(t *catalog.Task) string { return t.Name }),
			listing.ByComputedText("client", func(v *fsm.View, t *catalog.Task) string {
				return naming.Client(v, t.Client)
			}),
			listing.ByComputedText("schedule", func(v *fsm.View, t *catalog.Task) string {
				return naming.Schedule(v, t.Schedule)
			}),
			listing.ByName("level", func(t *catalog.Task) string { return string(t.Level) }),
			listing.ByNumber("priority", func(t *catalog.Task) int64 { return int64(t.Priority) }),
			listing.ByNumber("enabled", func(t *catalog.Task) int64 { return rest.BoolOrder(t.Enabled) }),
			listing.ByCreation("", taskMeta),
			listing.ByChange(taskMeta),
		},
		MatchRelated: func(v *fsm.View, q string) func(t *catalog.Task) bool {
			clients := naming.ClientsLike(v, q)
			return func(t *catalog.Task) bool { return clients[t.Client] }
		},
		Routes: []rest.Route{
			rest.Post("/v1/tasks", access.DataWrite, "createTask", "Create a task",
				rest.Create("/v1/tasks/", createTask)),
			rest.Get("/v1/tasks/{task}", access.DataRead, "getTask", "Get a task", rest.Handle(getTask)),
			rest.Patch("/v1/tasks/{task}", access.DataWrite, "updateTask", "Update a task",
				rest.HandleJSON(updateTask)).Approvable(),
			rest.Delete("/v1/tasks/{task}", access.DataWrite, "removeTask",
				"Delete a task and keep its backups", rest.NoContent(removeTask)),
			rest.Post("/v1/tasks/{task}/retention/preview", access.DataRead, "previewRetention",
				"Preview which backups a retention policy keeps", rest.HandleOptionalJSON(previewRetention)),
		},
	}
}

func applyTaskCommand(c *rest.Call, cmd fsm.Command) (Task, error) {
	t, err := rest.ApplyAndGet(c, cmd, "task", taskTable)
	if err != nil {
		return Task{}, err
	}
	return showTask(c.API, c.View, t), nil
}

func getTask(c *rest.Call) (Task, error) {
	if row := rest.FindRemote(c, "task", fsm.ServerTask, foreign.Task); row != nil {
		return showTask(c.API, c.View, row), c.MustSee(c.View.GuardsOf(row))
	}

	t, err := rest.FindVisible(c, c.View.Tasks, "task")
	if err != nil {
		return Task{}, err
	}

	return showTask(c.API, c.View, t), nil
}

func createTask(c *rest.Call, in *TaskInput) (Task, error) {
	if err := in.Source.Check(); err != nil {
		return Task{}, err
	}

	taskOptions, err := in.options(c)
	if err != nil {
		return Task{}, err
	}

	if err := divisionapi.CheckTask(c, taskOptions.Readers, in.Client, (*fsm.Source)(&in.Source)); err != nil {
		return Task{}, err
	}

	return applyTaskCommand(c, &catalogcmd.CreateTask{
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

func updateTask(c *rest.Call, in *TaskChange) (Task, error) {
	if err := in.Source.Check(); err != nil {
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

	return applyTaskCommand(c, &catalogcmd.UpdateTask{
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
	})
}

// checkChangedReaders refuses a change after which a task would have several readers for a source
// that can't be divided. readers and source are nil if they stay.
func checkChangedReaders(c *rest.Call, id string, readers *options.Readers, source *fsm.Source) error {
	t, ok := c.View.Tasks.Get(id)
	unchanged := readers == nil && source == nil
	if unchanged || !ok || !c.Sees(t) {
		return nil
	}

	return divisionapi.CheckTask(c, *cmp.Or(readers, &t.Readers), t.Client, cmp.Or(source, &t.Source))
}

func removeTask(c *rest.Call) error {
	id, index, err := rest.ChangeTarget(c, c.View.Tasks, "task", taskID)
	if err != nil {
		return err
	}

	_, err = c.Apply(&catalogcmd.RemoveTask{ID: id, IfIndex: index})
	return err
}
