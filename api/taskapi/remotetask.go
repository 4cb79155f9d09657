package taskapi

import (
	"cmp"
	"slices"
	"strings"

	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamclient"
	"bcm/fsm/sesamdoc"
)

// TaskEvent starts a task of a SEP sesam server.
type TaskEvent struct {
	Schedule string `json:"schedule"`
	Level    string `json:"level"`

	// Name of the media pool
	Pool string `json:"pool"`

	// Name of the task group that has the event; absent for the task's own
	Group string `json:"group,omitempty"`

	// false also for a blocking event
	Enabled bool `json:"enabled"`
}

func (t *Task) addRemote(v *fsm.View, m *fsm.RemoteObject) {
	if m.Runs != nil && m.Runs.LastAt != 0 {
		t.LastRun = &LastRun{string(m.Runs.Last), m.Runs.LastAt.Time()}
	}

	t.Source.Paths = fsm.Without(strings.Split(sesamdoc.Parse(m.Doc).Text("source"), ","), []string{""})
	for _, event := range sesamclient.EventsOf(v.Tables, m) {
		doc := sesamdoc.Parse(event.Doc)
		e := TaskEvent{Schedule: doc.Name("scheduleName"), Pool: doc.Name("mediaPool")}
		e.Enabled = event.Facts.Enabled && !doc.Bool("suppress", false)

		for level, name := range sesamdoc.Levels {
			if name[:1] == doc.Level() {
				e.Level = string(level)
			}
		}

		if event.Parent != m.Name {
			e.Group = event.Parent
		}

		t.Events = append(t.Events, e)
		if e.Schedule == fsm.ValueOf(t.Schedule) {
			t.Level = e.Level
		}
	}
}

func showForeignTask(c *rest.Call, m *fsm.RemoteObject, err error) (Task, error) {
	if m == nil || err != nil {
		return Task{}, err
	}
	return showTask(c.API, c.View, model.ForeignTask(c.View, m)), nil
}

var remoteTaskFields = []string{"source", "schedule", "level", "pool", "enabled", "max_age"}

func createTask(c *rest.Call, in *TaskInput) (Task, error) {
	client, err := findRemote(c, fsm.ServerClient, in.Client)
	switch {
	case err != nil:
		return Task{}, err
	case client == nil && in.Pool != "":
		return Task{}, rest.Invalid("pool",
			"needs a client of a SEP sesam server, and %q is none; name it as SERVER/NAME", in.Client)
	case client == nil:
		return createOwnTask(c, in)
	}

	cmd := editOf(client, fsm.CreateStep)
	cmd.Kind, cmd.Name = fsm.ServerTask, in.Name
	cmd.Client = client.Name
	change := &TaskChange{
		Source:           &in.Source,
		Schedule:         rest.NullIfEmpty(in.Schedule),
		Level:            rest.NullIfEmpty(in.Level),
		Pool:             rest.NullIfEmpty(in.Pool),
		Enabled:          in.Enabled,
		TaskOptionsInput: in.TaskOptionsInput,
	}

	err = refuseOthers(in, "", append([]string{"name", "client"}, remoteTaskFields...)...)
	if err = cmp.Or(err, change.fill(cmd)); err != nil {
		return Task{}, err
	}

	m, err := edit(c, cmd)
	return showForeignTask(c, m, err)
}

func updateTask(c *rest.Call, in *TaskChange) (Task, error) {
	m, err := findRemote(c, fsm.ServerTask, c.PathParam("task"))
	switch {
	case err != nil:
		return Task{}, err
	case m == nil && in.Pool != nil:
		return Task{}, onlyOnServers("pool")
	case m == nil:
		return updateOwnTask(c, in)
	}

	cmd := editOf(m, fsm.ChangeStep)
	switch err = cmp.Or(refuseOthers(in, "", remoteTaskFields...), in.fill(cmd)); {
	case err != nil:
	case cmd.Edit != editOf(m, fsm.ChangeStep).Edit:
		m, err = edit(c, cmd)
	default:
		m, err = annotate(c, &command.AnnotateRemote{ID: m.ID, MaxAge: cmd.MaxAge})
	}

	return showForeignTask(c, m, err)
}

// fill copies a change to the command for a server's task.
func (in *TaskChange) fill(cmd *command.EditRemote) (err error) {
	cmd.Schedule, cmd.Level = in.Schedule, rest.Cast[fsm.Level](in.Level)
	cmd.Pool, cmd.Enabled = in.Pool, in.Enabled
	cmd.MaxAge, err = optionalDuration("max_age", in.MaxAge)
	if in.Source == nil || err != nil {
		return err
	}
	if err := refuseOthers(in.Source, "source.", "paths"); err != nil {
		return err
	}

	isUnusable := func(path string) bool {
		return strings.TrimSpace(path) == "" || strings.ContainsAny(path, ",\n\x00")
	}
	if len(in.Source.Paths) == 0 || slices.ContainsFunc(in.Source.Paths, isUnusable) {
		return rest.Invalid("source.paths", "needs paths that aren't empty and have no commas")
	}

	cmd.Source = new(strings.Join(in.Source.Paths, ","))
	return fsm.CheckText("source.paths", *cmd.Source, fsm.MaxRemoteDoc/2)
}

// tasksByClient returns the filter of tasks by their client, which may be a server's client with its id.
func tasksByClient() listing.Filter[fsm.Task] {
	f := rest.ByClient("client", func(t *fsm.Task, key string) bool {
		server := model.ServerOf(key)
		isThere := server != "" && server == model.ServerOf(t.ID)

		return t.Client == key || isThere && fsm.RemoteObjectID(server, fsm.ServerClient, t.Client) == key
	})

	return rest.WithQualified(f, fsm.ServerClient)
}
