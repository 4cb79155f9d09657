package command

import (
	"cmp"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// maxSlotAhead is how far a slot may lie ahead of the time of its entry. A clock that was
// set forward must not use up the slots of the next days.
const maxSlotAhead = 5 * time.Minute

// CreateBackup queues a backup of a task, or of a source without a task. With a slot it is
// the backup for that scheduled time, of which there is one at most.
type CreateBackup struct {
	ID       string              `cbor:"id"`
	Task     string              `cbor:"task,omitempty"`               // id or name
	Client   string              `cbor:"client,omitempty"`             // without a task
	Source   *fsm.Source         `cbor:"source,omitempty"`             // without a task
	Commands *fsm.CommandOptions `cbor:"commands,omitempty" since:"2"` // without a task
	Level    fsm.Level           `cbor:"level,omitempty"`
	Slot     table.Time          `cbor:"slot,omitempty"`
	TakenAt  table.Time          `cbor:"taken_at,omitempty" since:"14"` // of an import
}

// AuditObject returns the object that the audit row names when the command is refused.
func (c *CreateBackup) AuditObject() (noun, ref string) {
	if c.Task == "" {
		return fsm.ClientSchema.Name, c.Client
	}
	return fsm.TaskSchema.Name, c.Task
}

// Apply also drops a few rows of old backups and jobs. For a repeated import, it returns the earlier one.
func (c *CreateBackup) Apply(tx *fsm.Tx) (string, error) {
	if err := fsm.CheckNewID(tx.Backups, "backup", c.ID); err != nil {
		return "", err
	}

	b := &fsm.Backup{
		ID:    c.ID,
		Run:   fsm.Run{Status: fsm.Queued},
		Level: c.Level,
		Slot:  c.Slot,
	}

	if c.Task != "" {
		if err := c.fromTask(tx, b); err != nil {
			return "", err
		}
	} else if err := c.fromSource(tx, b); err != nil {
		return "", err
	}

	client, ok := tx.Clients.Get(b.Client)
	if !ok {
		return "", fsm.MissingObject("client", b.Client)
	}

	b.Client, b.Repository = client.ID, client.Repository // shares the memory of these strings
	if err := b.Level.Check(); err != nil {
		return "", err
	}
	if err := tx.CheckAccess(tx.GuardsOf(b)...); err != nil {
		return "", err
	}

	if err := c.markImport(tx, b); err != nil {
		return "", err
	}
	if earlier := sameImport(tx, b); earlier != nil {
		tx.SetObject("backups", earlier.ID, client.Name)
		tx.Detail = "imported before"
		return earlier.ID, nil
	}

	tx.SetObject("backups", b.ID, client.Name)
	fsm.Put(tx, tx.Backups, b)
	dropOldRuns(tx)
	return b.ID, nil
}

func (c *CreateBackup) fromTask(tx *fsm.Tx, b *fsm.Backup) error {
	t, ok := tx.Tasks.Find(c.Task)
	if !ok {
		return fsm.MissingObject("task", c.Task)
	}
	if c.Source != nil || c.Client != "" || c.Commands != nil {
		return fsm.InvalidField("task", "a backup of a task takes the task's client, source, user and secrets")
	}

	if b.Level == "" {
		b.Level = t.Level
	}
	if c.Slot != 0 && c.Level == "" {
		b.Level = tx.ScheduledLevel(t)
	}

	b.Part = tx.PartFor(t, b.Level)
	open := tx.BlockingBackup(t.ID, b.Part)
	if open != nil && c.Slot == 0 {
		return fsm.Errorf(fsm.Conflict, "task %s is %s already, as backup %s", t.Ref(), open.Status, open.ID)
	}

	if c.Slot != 0 {
		if c.Slot <= t.LastSlot {
			return fsm.Errorf(fsm.Conflict, "slot %s of task %s has passed", c.Slot, t.Ref())
		}

		if c.Slot > tx.At.Add(maxSlotAhead) {
			return fsm.Errorf(fsm.Conflict,
				"slot %s of task %s lies in the future; the clock of a manager was set forward",
				c.Slot, t.Ref())
		}

		s, ok := tx.Schedules.Get(t.Schedule)
		if ok && s.Window > 0 {
			b.StartDeadline = c.Slot.Add(s.Window)
		}

		n := *t
		n.LastSlot, n.Frequent = c.Slot, tx.IsFrequentAt(t, c.Slot)
		fsm.Put(tx, tx.Tasks, &n)
	}

	b.Task = t.ID
	b.Client = t.Client
	b.Priority = t.Priority

	return nil
}

func (c *CreateBackup) fromSource(tx *fsm.Tx, b *fsm.Backup) error {
	client, ok := tx.Clients.Find(c.Client)
	if !ok {
		return fsm.UnknownField("client", "client", c.Client)
	}
	if c.Source == nil {
		return fsm.InvalidField("source", "a backup needs a task, or a client and a source")
	}
	if err := cmp.Or(c.Source.CheckIn(tx.Tables), c.Source.CheckConnection(tx.Tables)); err != nil {
		return err
	}
	if c.Source.TrackChanges || c.Source.Slot != "" {
		return fsm.InvalidField("source", "only a task can track changes or use a slot; see bcm task add")
	}

	if c.Commands != nil {
		if err := c.Commands.Check(); err != nil {
			return err
		}
	}

	if b.AvoidsManagers = lacksClusterWrite(tx); b.AvoidsManagers {
		if err := refuseBesideManager(tx, "choose paths or commands", nonEmpty(client.Node)); err != nil {
			return err
		}
	}

	b.Client = client.ID
	b.Source = c.Source
	b.Commands = c.Commands
	if b.Level == "" {
		b.Level = fsm.Incremental
	}

	return nil
}
