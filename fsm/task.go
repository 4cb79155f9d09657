package fsm

import "bcm/fsm/table"

// Task says what to back up, when and how.
type Task struct {
	table.Meta
	Name      string    `cbor:"name"`
	Client    string    `cbor:"client"` // id
	Source    Source    `cbor:"source"`
	Level     Level     `cbor:"level"`
	Retention Retention `cbor:"retention"`
	Schedule  string    `cbor:"schedule,omitempty"` // id
	Enabled   bool      `cbor:"enabled"`
	// ids of the backup managers it may run on; empty means any
	Nodes []string `cbor:"nodes,omitempty"`
	// last slot of its schedule for which there is a backup
	LastSlot    table.Time `cbor:"last_slot"`
	TaskOptions `cbor:"conduct,omitzero"`

	// when the source was last changed so that it may cover fewer files
	NarrowedAt     table.Time      `cbor:"narrowed_at,omitempty" since:"6"`
	CleanupFailure *CleanupFailure `cbor:"cleanup_failure,omitempty" since:"6"` // until the next success

	Frequent bool   `cbor:"frequent,omitempty" since:"15"` // see backup_routine.go
	LogGap   string `cbor:"log_gap,omitempty" since:"15"`  // the last gap, until a person accepts it

	// Promotion stays until a backup has read its timeline, or a person has accepted an older one.
	Promotion *Promotion `cbor:"promotion,omitempty" since:"16"`

	Home *Home `cbor:"home,omitempty" since:"15"` // nil until a backup manager has reported where it read the task

	// These are empty since format 17; see source_link_legacy.go.
	Resolved    ResolvedPaths `cbor:"resolved,omitempty" since:"16"`
	Escapes     ResolvedPaths `cbor:"escapes,omitempty" since:"16"`
	SharedLinks ResolvedPaths `cbor:"shared_links,omitempty" since:"16"`

	// AvoidsManagers says that a user without cluster:write has chosen what it runs or reads; see node_manager.go.
	AvoidsManagers bool `cbor:"avoids_managers,omitempty" since:"17"`

	// AcceptedOmissions are the accepted omissions that have a kind. The task keeps them, because a database is
	// torn in some backups and whole in others.
	AcceptedOmissions Omissions `cbor:"accepted_omissions,omitempty" since:"15"`

	// Change is the id of the request that has last changed the retention or the schedule, which other tasks
	// may share. What the retention deletes before the next backup can be undeleted by this id.
	Change string `cbor:"change,omitempty" since:"14"`

	// EditIndex is the index at which the task was last created or edited. Each run changes the row's own index.
	EditIndex uint64 `cbor:"edit_index,omitempty" since:"16"`
}

// HasOnlyRunSince reports whether nobody has edited a task since its row had an index.
func (t *Tables) HasOnlyRunSince(task *Task, index uint64) bool {
	if t.ReplaysBefore(16) {
		return false
	}

	edited := task.EditIndex
	if edited == 0 { // at some time before the upgrade
		version, _ := t.Settings.Get(VersionSetting)
		edited = version.Index
	}

	return max(edited, t.ReplacedAtIndex()) <= index && index <= task.Index
}

// TaskSchema describes the table and its indexes.
var TaskSchema = table.Define(table.Schema[Task]{
	Name:  "tasks",
	Meta:  func(t *Task) *table.Meta { return &t.Meta },
	Label: func(t *Task) *string { return &t.Name },
	Indexes: []table.Index[Task]{
		table.ByLabel(func(t *Task) *string { return &t.Name }),
		table.ByText("client", func(t *Task) *string { return &t.Client }, nil),
		// tasks that are bound to one machine, by client
		table.ByText("bound", func(t *Task) *string { return &t.Client }, func(t *Task) bool {
			return len(t.Shares()) == 0 && (len(t.Nodes) == 1 || t.Home != nil)
		}),
		table.ByText("schedule", func(t *Task) *string { return &t.Schedule }, func(t *Task) bool {
			return t.Schedule != ""
		}),
		byFolder(foldersNamedBy),
	},
	Texts: func(t *Task, emit func(string)) {
		for _, p := range t.Source.Paths {
			emit(p)
		}

		for _, p := range t.Source.As {
			emit(p)
		}

		emit(t.Source.Name + t.Source.Postgres + t.Source.Disk + t.Source.VM) // it has only one of them
		for k, v := range t.Labels {
			emit(k + "=" + v)
		}
	},
})

// NewTable returns an empty table for these rows.
func (*Task) NewTable() table.Any { return table.New(TaskSchema) }

// NewTask has the settings with which a task is created.
type NewTask struct {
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
