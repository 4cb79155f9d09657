package command

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// checkTask validates a task and resolves the objects that it refers to.
func checkTask(tx *fsm.Tx, t *fsm.Task) error {
	if err := fsm.CheckName(t.Name); err != nil {
		return err
	}
	if err := fsm.CheckNameFree(tx.Tasks, "task", t.ID, t.Name); err != nil {
		return err
	}

	client, ok := tx.Clients.Find(t.Client)
	if !ok {
		return fsm.UnknownField("client", "client", t.Client)
	}

	t.Client = client.ID
	if client.Retired {
		return fsm.InvalidField("client", "client %s is retired; take that back first", client.Ref())
	}
	if client.Node != "" && len(t.Nodes) > 0 {
		return fsm.InvalidField("nodes",
			"client %s has its own agent, which runs all of its tasks; leave them empty",
			client.Ref())
	}

	if t.Schedule != "" {
		s, ok := tx.Schedules.Find(t.Schedule)
		if !ok {
			return fsm.UnknownField("schedule", "schedule", t.Schedule)
		}
		t.Schedule = s.ID
	}

	if t.Level == "" {
		t.Level = fsm.Incremental
	}
	if err := t.Level.Check(); err != nil {
		return err
	}
	if err := t.Source.CheckIn(tx.Tables); err != nil {
		return err
	}
	if old, _ := tx.Tasks.Get(t.ID); fsm.ValueOf(old).Source.Postgres != t.Source.Postgres {
		if err := t.Source.CheckConnection(tx.Tables); err != nil {
			return err
		}
	}
	if err := t.TaskOptions.Check(); err != nil {
		return err
	}

	return cmp.Or(checkLog(tx, t), t.Retention.Check(), resolveDrillNode(tx, t, client))
}

func checkLog(tx *fsm.Tx, t *fsm.Task) error {
	if t.Retention.LogHours != 0 && !t.Source.Is(fsm.PostgresSource) {
		return fsm.InvalidField("retention.log_hours", "only a task with --postgres has a log to keep")
	}
	if t.Source.Slot == "" {
		return nil
	}

	for other := range tx.Tasks.By("client", t.Client) {
		isSame := other.Source.Postgres == t.Source.Postgres && other.Source.SlotOf(other.ID) == t.Source.Slot
		if isSame && other.ID != t.ID {
			return fsm.InvalidField("source.slot", "another task uses it; each needs a slot of its own")
		}
	}

	return nil
}

// resolveDrillNode finds a new node for drills. An unchanged one stays, even if it was removed.
func resolveDrillNode(tx *fsm.Tx, t *fsm.Task, client *fsm.Client) error {
	old, ok := tx.Tasks.Get(t.ID)
	if t.Drill.Node == "" || ok && old.Drill.Node == t.Drill.Node {
		return nil
	}

	n, ok := tx.Nodes.Find(t.Drill.Node)
	if !ok || !n.Has(fsm.RoleBackupManager) && n.ID != client.Node {
		return fsm.InvalidField("drill_node", "%q is neither a backup manager nor the client's agent", t.Drill.Node)
	}

	t.Drill.Node = n.ID
	return nil
}

// backupManagers resolves the nodes on which a task may run.
func backupManagers(tx *fsm.Tx, refs []string) ([]string, error) {
	ids := make([]string, 0, len(refs))
	for _, ref := range refs {
		n, ok := tx.Nodes.Find(ref)
		if !ok || !n.Has(fsm.RoleBackupManager) {
			return nil, fsm.InvalidField("nodes", "no backup manager %q", ref)
		}
		ids = append(ids, n.ID)
	}

	return table.SortedSet(ids), nil
}

// CreateTask creates a task. Other objects are given by id or name.
type CreateTask fsm.NewTask

// NewName returns the name of the new task.
func (c *CreateTask) NewName() string { return c.Name }

// Apply implements [fsm.Command].
func (c *CreateTask) Apply(tx *fsm.Tx) (string, error) {
	if err := fsm.CheckNewID(tx.Tasks, "task", c.ID); err != nil {
		return "", err
	}

	t := &fsm.Task{
		ID:          c.ID,
		Name:        c.Name,
		Client:      c.Client,
		Source:      c.Source,
		Level:       c.Level,
		Retention:   c.Retention,
		Schedule:    c.Schedule,
		Enabled:     !c.Disabled,
		LastSlot:    tx.At,
		TaskOptions: c.TaskOptions,
	}

	nodes, err := backupManagers(tx, c.Nodes)
	if err != nil {
		return "", err
	}

	t.Nodes = nodes
	if err := checkTask(tx, t); err != nil {
		return "", err
	}
	if err := tx.CheckAccess(tx.GuardsOf(t)...); err != nil {
		return "", err
	}
	if err := keepOffManagers(tx, &fsm.Task{}, t); err != nil {
		return "", err
	}

	putEditedTask(tx, t)
	tx.RecordStop(t, fsm.NotStopped)
	copyStateForSource(tx)

	return t.ID, nil
}

// copyStateForSource lets a copy of the state follow a new source. A recovered grid would not know to back it up.
func copyStateForSource(tx *fsm.Tx) {
	if !tx.ReplaysBefore(16) {
		OutdateStateCopies(tx)
	}
}

func putEditedTask(tx *fsm.Tx, t *fsm.Task) {
	if !tx.ReplaysBefore(16) {
		t.EditIndex = tx.Index
	}

	fsm.Put(tx, tx.Tasks, t)
}

// UpdateTask changes a task. When its schedule has changed, or it was enabled, it begins
// with the next slot.
type UpdateTask struct {
	ID                    string                 `cbor:"id"`
	IfIndex               uint64                 `cbor:"if_index,omitempty"`
	Name                  fsm.Opt[string]        `cbor:"name,omitempty"`
	Source                fsm.Opt[fsm.Source]    `cbor:"source,omitempty"`
	Level                 fsm.Opt[fsm.Level]     `cbor:"level,omitempty"`
	Retention             fsm.Opt[fsm.Retention] `cbor:"retention,omitempty"`
	Schedule              fsm.Opt[string]        `cbor:"schedule,omitempty"`
	Enabled               fsm.Opt[bool]          `cbor:"enabled,omitempty"`
	Nodes                 fsm.Opt[[]string]      `cbor:"nodes,omitempty"`
	fsm.TaskOptionsChange `cbor:"conduct,omitzero"`

	// the same for all tasks that one request changes; see [fsm.Task.Change]
	Request string `cbor:"request,omitempty" since:"14"`

	// IfReplaces is the digest of what the change may replace; see [UpdateTask.PrepareForApproval].
	IfReplaces []byte `cbor:"if_replaces,omitempty" since:"16"`
}

// NewName returns the new name, "" when the name stays.
func (c *UpdateTask) NewName() string { return fsm.ValueOf(c.Name) }

// Apply implements [fsm.Command].
func (c *UpdateTask) Apply(tx *fsm.Tx) (string, error) {
	old, err := c.findUnchanged(tx)
	if err != nil {
		return "", err
	}

	t := *old
	fsm.SetIfGiven(&t.Name, c.Name)
	fsm.SetIfGiven(&t.Source, c.Source)
	fsm.SetIfGiven(&t.Level, c.Level)
	fsm.SetIfGiven(&t.Retention, c.Retention)
	fsm.SetIfGiven(&t.Schedule, c.Schedule)
	fsm.SetIfGiven(&t.Enabled, c.Enabled)
	c.TaskOptionsChange.Apply(&t.TaskOptions)
	fsm.Normalise(tx, &t.TaskOptions)

	if c.Nodes != nil { // otherwise the task keeps its nodes, even removed ones
		nodes, err := backupManagers(tx, *c.Nodes)
		if err != nil {
			return "", err
		}
		t.Nodes = nodes
	}

	if err := checkTask(tx, &t); err != nil {
		return "", err
	}
	if err := keepOffManagers(tx, old, &t); err != nil {
		return "", err
	}

	beginChange(tx, old, &t, c.Request)
	if !tx.ReplaysBefore(6) && t.Source.Narrows(&old.Source) {
		t.NarrowedAt = tx.At
	}
	if t.Home != nil && !slices.Equal(t.Source.Paths, old.Source.Paths) { // the new paths may be local
		t.Home = &fsm.Home{Node: t.Home.Node, Machine: t.Home.Machine}
	}
	if t.Schedule != old.Schedule || t.Enabled && !old.Enabled {
		t.LastSlot = tx.At
	}

	putEditedTask(tx, &t)
	recordTaskChange(tx, old, &t)
	if old.Source.Narrows(&t.Source) {
		copyStateForSource(tx)
	}
	if old.Drill.Script != "" && t.Drill.Script == "" {
		forgetChecks(tx, t.ID)
	}

	return t.ID, nil
}

// RemoveTask removes a task that is not running. Its backups stay.
type RemoveTask struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

// Apply implements [fsm.Command].
func (c *RemoveTask) Apply(tx *fsm.Tx) (string, error) {
	t, err := fsm.FindEditable(tx, tx.Tasks, "task", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	if b := tx.BlockingBackup(t.ID, ""); b != nil {
		return "", fsm.Errorf(fsm.Conflict, "task %s is running as backup %s; wait or cancel it first", t.Ref(), b.ID)
	}

	if err := tx.CheckNoAttack(t.ID, ""); err != nil {
		return "", err
	}
	if guardsBackups(tx, t) {
		return "", fsm.Errorf(fsm.Conflict, "without task %s, its access list would no longer guard its backups; "+
			"give its client an access list instead, then run: bcm acl remove tasks/%[1]s", t.Ref())
	}

	fsm.Drop(tx, tx.Tasks, t.ID)
	tx.WriteTombstone(fsm.ObjectRef{
		Noun: fsm.TaskSchema.Name,
		ID:   t.ID,
		Name: t.Name,
	})

	tx.DropACL(fsm.ObjectRef{Noun: fsm.TaskSchema.Name, ID: t.ID})
	return t.ID, nil
}

// guardsBackups reports whether a task has an access list, and backups that can be restored or undeleted.
func guardsBackups(tx *fsm.Tx, t *fsm.Task) bool {
	_, restricted := tx.ACL(fsm.ObjectRef{Noun: fsm.TaskSchema.Name, ID: t.ID})
	if !restricted || tx.ReplaysBefore(14) {
		return false
	}

	for b := range tx.Backups.By("task", t.ID) {
		if b.IsStored() || b.Bin != nil {
			return true
		}
	}

	return false
}
