package fsm

import (
	"fmt"

	"bcm/fsm/check"
	"bcm/fsm/result"
	"bcm/fsm/table"
)

// Task says what to back up, when and how.
type Task struct {
	Meta
	Name        string    `cbor:"name"`
	Client      string    `cbor:"client"` // id
	Source      Source    `cbor:"source"`
	Level       Level     `cbor:"level"`
	Retention   Retention `cbor:"retention"`
	Schedule    string    `cbor:"schedule,omitempty"` // id
	Enabled     bool      `cbor:"enabled"`
	Nodes       []string  `cbor:"nodes,omitempty"` // ids of the backup managers it may run on; empty means any
	LastSlot    Time      `cbor:"last_slot"`       // last slot of its schedule for which there is a backup
	TaskOptions `cbor:"conduct,omitzero"`

	NarrowedAt     Time                   `cbor:"narrowed_at,omitempty" since:"6"`     // last change of the source that may leave out more
	CleanupFailure *result.CleanupFailure `cbor:"cleanup_failure,omitempty" since:"6"` // until the next success
}

var tasks = table.Define(table.Schema[Task]{
	Name:  "tasks",
	Meta:  func(t *Task) *Meta { return &t.Meta },
	Label: func(t *Task) *string { return &t.Name },
	Indexes: []table.Index[Task]{
		table.ByLabel(func(t *Task) *string { return &t.Name }),
		table.ByText("client", func(t *Task) *string { return &t.Client }, nil),
		table.ByText("schedule", func(t *Task) *string { return &t.Schedule }, func(t *Task) bool { return t.Schedule != "" }),
	},
	Texts: func(t *Task, emit func(string)) {
		for _, p := range t.Source.Paths {
			emit(p)
		}
		for _, p := range t.Source.As {
			emit(p)
		}
		emit(t.Source.Name)
		for k, v := range t.Labels {
			emit(k)
			emit(v)
		}
	},
})

func (*Task) define() (schema table.AnySchema, commands []kind) {
	return tasks, []kind{
		command[CreateTask]("task.create", 1, DataWrite, "system"),
		command[UpdateTask]("task.update", 1, DataWrite, ""),
		command[RemoveTask]("task.remove", 1, DataWrite, ""),
	}
}

// checkTask validates a task and resolves the objects that it refers to.
func (tx *Tx) checkTask(t *Task) error {
	if err := check.Name(t.Name); err != nil {
		return err
	}
	if err := checkNameFree(tx.Tasks, "task", t.ID, t.Name); err != nil {
		return err
	}
	client, ok := tx.Clients.Find(t.Client)
	if !ok {
		return invalidField("client", "no client %q", t.Client)
	}
	t.Client = client.ID
	if client.Node != "" && len(t.Nodes) > 0 {
		return invalidField("nodes", "client %s has its own agent, which runs all of its tasks; leave them empty", client.Name)
	}
	if t.Schedule != "" {
		s, ok := tx.Schedules.Find(t.Schedule)
		if !ok {
			return invalidField("schedule", "no schedule %q", t.Schedule)
		}
		t.Schedule = s.ID
	}
	if t.Level == "" {
		t.Level = Incremental
	}
	if err := t.Level.Check(); err != nil {
		return err
	}
	if err := t.Source.CheckFor(tx.Version()); err != nil {
		return err
	}
	if err := t.TaskOptions.Check(); err != nil {
		return err
	}
	return t.Retention.Check()
}

// backupManagers resolves the nodes on which a task may run.
func (tx *Tx) backupManagers(refs []string) ([]string, error) {
	ids := make([]string, 0, len(refs))
	for _, ref := range refs {
		n, ok := tx.Nodes.Find(ref)
		if !ok || !n.Has(RoleBackupManager) {
			return nil, invalidField("nodes", "no backup manager %q", ref)
		}
		ids = append(ids, n.ID)
	}
	return sorted(ids), nil
}

// CreateTask creates a task. Other objects are given by id or name.
type CreateTask struct {
	ID          string    `cbor:"id"`
	Name        string    `cbor:"name"`
	Client      string    `cbor:"client"`
	Source      Source    `cbor:"source"`
	Level       Level     `cbor:"level,omitempty"`
	Retention   Retention `cbor:"retention"`
	Schedule    string    `cbor:"schedule,omitempty"`
	Disabled    bool      `cbor:"disabled,omitempty"`
	Nodes       []string  `cbor:"nodes,omitempty"`
	TaskOptions `cbor:"conduct,omitzero"`
}

func (c *CreateTask) newName() string { return c.Name }

func (c *CreateTask) apply(tx *Tx) (string, error) {
	if err := checkNewID(tx.Tasks, "task", c.ID); err != nil {
		return "", err
	}
	t := &Task{Meta: Meta{ID: c.ID}, Name: c.Name, Client: c.Client, Source: c.Source, Level: c.Level,
		Retention: c.Retention, Schedule: c.Schedule, Enabled: !c.Disabled, LastSlot: tx.At, TaskOptions: c.TaskOptions}
	nodes, err := tx.backupManagers(c.Nodes)
	if err != nil {
		return "", err
	}
	t.Nodes = nodes
	if err := tx.checkTask(t); err != nil {
		return "", err
	}
	if err := tx.checkAccess(tx.GuardsOf(t)...); err != nil {
		return "", err
	}
	put(tx, tx.Tasks, t)
	return t.ID, nil
}

// UpdateTask changes a task. When its schedule has changed, or it was enabled, it begins
// with the next slot.
type UpdateTask struct {
	ID                string         `cbor:"id"`
	IfIndex           uint64         `cbor:"if_index,omitempty"`
	Name              Opt[string]    `cbor:"name,omitempty"`
	Source            Opt[Source]    `cbor:"source,omitempty"`
	Level             Opt[Level]     `cbor:"level,omitempty"`
	Retention         Opt[Retention] `cbor:"retention,omitempty"`
	Schedule          Opt[string]    `cbor:"schedule,omitempty"`
	Enabled           Opt[bool]      `cbor:"enabled,omitempty"`
	Nodes             Opt[[]string]  `cbor:"nodes,omitempty"`
	TaskOptionsChange `cbor:"conduct,omitzero"`
}

func (c *UpdateTask) newName() string { return valueOf(c.Name) }

func (c *UpdateTask) apply(tx *Tx) (string, error) {
	old, err := editable(tx, tx.Tasks, "task", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	t := *old
	set(&t.Name, c.Name)
	set(&t.Source, c.Source)
	set(&t.Level, c.Level)
	set(&t.Retention, c.Retention)
	set(&t.Schedule, c.Schedule)
	set(&t.Enabled, c.Enabled)
	c.TaskOptionsChange.Apply(&t.TaskOptions)
	if c.Nodes != nil { // otherwise they stay, even if one is gone
		nodes, err := tx.backupManagers(*c.Nodes)
		if err != nil {
			return "", err
		}
		t.Nodes = nodes
	}
	if err := tx.checkTask(&t); err != nil {
		return "", err
	}
	if tx.Version() >= 6 && t.Source.Narrows(&old.Source) {
		t.NarrowedAt = tx.At
	}
	if t.Schedule != old.Schedule || t.Enabled && !old.Enabled {
		t.LastSlot = tx.At
	}
	put(tx, tx.Tasks, &t)
	return t.ID, nil
}

func (c *UpdateTask) destroys(tx *Tx) string {
	t, ok := tx.Tasks.Get(c.ID)
	if !ok || c.Retention == nil {
		return ""
	}

	before, after := t.Retention, *c.Retention
	if tx.Version() >= effectsSince {
		before, after = before.WithDefaults(), after.WithDefaults()
	}
	if !after.KeepsLess(before) {
		return ""
	}

	return fmt.Sprintf("it shortens the retention of task %s from %s to %s", t.Name, t.Retention, *c.Retention)
}

// RemoveTask removes a task that is not running. Its backups stay.
type RemoveTask struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

func (c *RemoveTask) apply(tx *Tx) (string, error) {
	t, err := editable(tx, tx.Tasks, "task", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	if b := tx.openBackup(t.ID); b != nil {
		return "", Errorf(Conflict, "task %s is running as backup %s; wait or cancel it first", t.Name, b.ID)
	}
	drop(tx, tx.Tasks, t.ID)
	tx.keepName(Object{tasks.Name, t.ID, t.Name})
	tx.dropACL(Object{Noun: tasks.Name, ID: t.ID})
	return t.ID, nil
}
