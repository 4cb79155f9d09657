package fsm

import (
	"fmt"
	"slices"
	"time"

	"bcm/fsm/check"
	"bcm/fsm/table"
)

// Backup is one run of one task, and the result that it stored.
type Backup struct {
	Meta
	Run
	Task       string          `cbor:"task,omitempty"` // id; "" for a backup without a task
	Client     string          `cbor:"client"`
	Repository string          `cbor:"repository"`
	Storages   []string        `cbor:"storages,omitempty"`
	Source     *Source         `cbor:"source,omitempty"`             // of a backup without a task
	Commands   *CommandOptions `cbor:"commands,omitempty" since:"2"` // of a backup without a task
	Level      Level           `cbor:"level"`
	Slot       Time            `cbor:"slot"`            // scheduled time that it is for
	Until      Time            `cbor:"until,omitempty"` // latest start of an attempt; 0 means no limit
	Snapshot   string          `cbor:"snapshot,omitempty"`
	Stats      Stats           `cbor:"stats"`
	Missing    int             `cbor:"missing,omitempty"`           // paths of the source that were missing or not accessible
	Anomaly    string          `cbor:"anomaly,omitempty" since:"2"` // what is suspicious about the result, until a person accepts it
	Was        Status          `cbor:"was,omitempty" since:"2"`     // status of a deleted backup before its deletion
	Protection
}

// Result is how the run ended, also when the backup was deleted since. Until it ends, it is the
// status.
func (b *Backup) Result() Status {
	if b.Status == Deleted && b.Was != "" {
		return b.Was
	}
	return b.Status
}

var backups = table.Define(table.Schema[Backup]{
	Name: "backups",
	Meta: func(b *Backup) *Meta { return &b.Meta },
	Indexes: []table.Index[Backup]{
		table.ByNumber(table.CreatedIndex, func(b *Backup) *Time { return &b.CreatedAt }, nil),
		table.ByText("status", func(b *Backup) *string { return (*string)(&b.Status) }, nil),
		table.ByText("client", func(b *Backup) *string { return &b.Client }, nil),
		table.ByText("task", func(b *Backup) *string { return &b.Task }, func(b *Backup) bool { return b.Task != "" }),
		table.ByText("node", func(b *Backup) *string { return &b.Node }, func(b *Backup) bool { return b.Node != "" }),
		// active runs by node
		table.ByText("active", func(b *Backup) *string { return &b.Node }, func(b *Backup) bool { return b.Status.Live() }),
		// backups that can be restored, by task
		table.ByText("good", func(b *Backup) *string { return &b.Task }, func(b *Backup) bool { return b.Task != "" && b.good() }),
		// backups that can be restored, and deleted backups, by client
		table.ByText("restorable", func(b *Backup) *string { return &b.Client }, (*Backup).good),
		table.ByText("deleted", func(b *Backup) *string { return &b.Client }, func(b *Backup) bool { return b.Status == Deleted && b.Was != "" }),
		// unfinished runs by task
		table.ByText("open", func(b *Backup) *string { return &b.Task }, func(b *Backup) bool { return b.Task != "" && !b.Status.Ended() }),
		// waiting runs in the order in which nodes get them, and by the latest time to
		// start them
		table.ByPriority("waiting", func(b *Backup) uint8 { return uint8(127 - int16(b.Priority)) },
			func(b *Backup, rank uint8) { b.Priority = int8(127 - int16(rank)) },
			func(b *Backup) *Time { return &b.CreatedAt }, func(b *Backup) bool { return b.Status.Waits() }),
		table.ByNumber("until", func(b *Backup) *Time { return &b.Until }, func(b *Backup) bool { return b.Until != 0 && b.Status.Waits() }),
		// active runs by client, repository and storage
		table.ByText("busy", func(b *Backup) *string { return &b.Client }, func(b *Backup) bool { return b.Status.Live() }),
		table.ByText("written", func(b *Backup) *string { return &b.Repository }, func(b *Backup) bool { return b.Status.Live() }),
		table.ByEach("writing", func(b *Backup, emit func(string)) {
			if b.Status.Live() {
				for _, s := range b.Storages {
					emit(s)
				}
			}
		}),
		// deleted backups whose snapshot is gone, by the time when it was removed
		table.ByNumber("gone", func(b *Backup) *Time { return &b.UpdatedAt }, func(b *Backup) bool { return b.Status == Deleted && b.Snapshot == "" }),
	},
	Texts: func(b *Backup, emit func(string)) {
		emit(b.Snapshot)
		emit(b.Error)
	},
	SearchIndex: true,
	Intern: func(b *Backup, p *table.Interner) {
		b.Run.Intern(p)
		p.Text(&b.Task, &b.Client, &b.Repository, (*string)(&b.Level))
		p.List(&b.Storages)
	},
})

func (*Backup) define() (schema table.AnySchema, commands []kind) {
	return backups, []kind{
		command[CreateBackup]("backup.create", 1, BackupsRun, "plan"),
		command[AssignBackup]("backup.assign", 1, "", "plan"),
		command[StartBackup]("backup.start", 1, "", "node"),
		command[FinishBackup]("backup.finish", 1, "", "node"),
		command[InterruptBackup]("backup.interrupt", 1, "", "node plan"),
		command[ReportCleanup]("backup.cleanup", 6, "", "node"),
		command[StopBackup]("backup.stop", 1, "", "plan"),
		command[CancelBackup]("backup.cancel", 1, BackupsRun, ""),
		command[AcceptBackup]("backup.accept", 2, DataWrite, ""),
		command[ProtectBackup]("backup.protect", 1, DataWrite, ""),
		command[DeleteBackup]("backup.delete", 1, BackupsDelete, "plan"),
	}
}

// maxSlotAhead is how far a slot may lie ahead of the time of its entry. A clock that was
// set forward must not use up the slots of the next days.
const maxSlotAhead = 5 * time.Minute

// CreateBackup queues a backup of a task, or of a source without a task. With a slot it is
// the backup for that scheduled time, of which there is one at most.
type CreateBackup struct {
	ID       string          `cbor:"id"`
	Task     string          `cbor:"task,omitempty"`               // id or name
	Client   string          `cbor:"client,omitempty"`             // without a task
	Source   *Source         `cbor:"source,omitempty"`             // without a task
	Commands *CommandOptions `cbor:"commands,omitempty" since:"2"` // without a task
	Level    Level           `cbor:"level,omitempty"`
	Slot     Time            `cbor:"slot,omitempty"`
}

func (c *CreateBackup) auditObject() (noun, ref string) {
	if c.Task == "" {
		return clients.Name, c.Client
	}
	return tasks.Name, c.Task
}

func (c *CreateBackup) apply(tx *Tx) (string, error) {
	if err := checkNewID(tx.Backups, "backup", c.ID); err != nil {
		return "", err
	}
	b := &Backup{Meta: Meta{ID: c.ID}, Run: Run{Status: Queued}, Level: c.Level, Slot: c.Slot}
	if c.Task != "" {
		if err := c.fromTask(tx, b); err != nil {
			return "", err
		}
	} else if err := c.fromSource(tx, b); err != nil {
		return "", err
	}
	client, ok := tx.Clients.Get(b.Client)
	if !ok {
		return "", notFound("client", b.Client)
	}
	b.Client, b.Repository = client.ID, client.Repository // shares the memory of these strings
	if err := b.Level.Check(); err != nil {
		return "", err
	}
	if err := tx.checkAccess(tx.GuardsOf(b)...); err != nil {
		return "", err
	}
	tx.object = Object{"backups", b.ID, client.Name}
	put(tx, tx.Backups, b)
	tx.dropOldRuns()
	return b.ID, nil
}

func (c *CreateBackup) fromTask(tx *Tx, b *Backup) error {
	t, ok := tx.Tasks.Find(c.Task)
	if !ok {
		return notFound("task", c.Task)
	}
	if c.Source != nil || c.Client != "" || c.Commands != nil {
		return invalidField("task", "a backup of a task takes the task's client, source, user and secrets")
	}
	if open := tx.openBackup(t.ID); open != nil && c.Slot == 0 {
		return Errorf(Conflict, "task %s is %s already, as backup %s", t.Name, open.Status, open.ID)
	}
	if c.Slot != 0 {
		if c.Slot <= t.LastSlot {
			return Errorf(Conflict, "slot %s of task %s has passed", c.Slot, t.Name)
		}
		if c.Slot > tx.At.Add(maxSlotAhead) {
			return Errorf(Conflict, "slot %s of task %s lies in the future; the clock of a manager was set forward", c.Slot, t.Name)
		}
		if s, ok := tx.Schedules.Get(t.Schedule); ok && s.Window > 0 {
			b.Until = c.Slot.Add(s.Window)
		}
		n := *t
		n.LastSlot = c.Slot
		put(tx, tx.Tasks, &n)
	}
	b.Task, b.Client, b.Priority = t.ID, t.Client, t.Priority
	if b.Level == "" {
		b.Level = t.Level
	}
	return nil
}

func (c *CreateBackup) fromSource(tx *Tx, b *Backup) error {
	client, ok := tx.Clients.Find(c.Client)
	if !ok {
		return invalidField("client", "no client %q", c.Client)
	}
	if c.Source == nil {
		return invalidField("source", "a backup needs a task, or a client and a source")
	}
	if err := c.Source.CheckFor(tx.Version()); err != nil {
		return err
	}
	if c.Commands != nil {
		if err := c.Commands.Check(); err != nil {
			return err
		}
	}
	b.Client, b.Source, b.Commands = client.ID, c.Source, c.Commands
	if b.Level == "" {
		b.Level = Incremental
	}
	return nil
}

// openBackup returns a backup of the task that has not ended, or nil.
func (t *tables) openBackup(task string) *Backup {
	for b := range t.Backups.By("open", task) {
		return b
	}
	return nil
}

// changeBackup applies do to a copy of a backup and stores the copy.
func (tx *Tx) changeBackup(id string, do func(b *Backup) error) (string, error) {
	old, ok := tx.Backups.Get(id)
	if !ok {
		return "", notFound("backup", id)
	}
	b := *old
	name := ""
	if c, ok := tx.Clients.Get(b.Client); ok {
		name = c.Name
	}
	tx.about("backups", id, name)
	if err := tx.checkAccess(tx.GuardsOf(old)...); err != nil {
		return "", err
	}
	if err := do(&b); err != nil {
		return "", err
	}
	put(tx, tx.Backups, &b)
	return id, nil
}

// assign assigns a run to a node. from and attempt are what the plan saw.
func (tx *Tx) assign(r *Run, from Status, attempt int32, node string) error {
	if err := r.Assign(from, attempt, node, Fence{Epoch: tx.Epoch(), Index: tx.Index}); err != nil {
		return err
	}
	n, ok := tx.Nodes.Get(node)
	if !ok {
		return notFound("node", node)
	}
	r.Node = n.ID // shares the memory
	return nil
}

// AssignBackup assigns a queued or interrupted backup to a node. It fails when the backup
// has changed since the plan saw it.
type AssignBackup struct {
	ID       string   `cbor:"id"`
	From     Status   `cbor:"from"`
	Attempt  int32    `cbor:"attempt"` // that the plan saw; the next one begins
	Node     string   `cbor:"node"`
	Storages []string `cbor:"storages"`
}

func (c *AssignBackup) apply(tx *Tx) (string, error) {
	return tx.changeBackup(c.ID, func(b *Backup) error {
		if err := tx.checkBackupNode(b.Client, c.Node); err != nil {
			return err
		}
		if err := tx.assign(&b.Run, c.From, c.Attempt, c.Node); err != nil {
			return err
		}
		for _, id := range c.Storages {
			if _, ok := tx.Nodes.Get(id); !ok {
				return notFound("node", id)
			}
		}
		if r, ok := tx.Repositories.Get(b.Repository); ok && len(r.Storages) > 0 && !slices.Equal(c.Storages, r.Storages[:1]) {
			return Errorf(Conflict, "repository %s is written to %s, not to %v", r.Name, r.Storages[0], c.Storages)
		}
		b.Storages = c.Storages
		if a, ok := tx.Assignments.Get(b.Client); ok && slices.Equal(a.Storages, c.Storages) {
			b.Storages = a.Storages // shares the memory
		}
		tx.markFilled(b.Repository)
		tx.detail = fmt.Sprintf("attempt %d on node %s", b.Attempt, tx.nodeName(c.Node))
		return nil
	})
}

// markFilled records that a repository has data, or may have some soon.
func (tx *Tx) markFilled(id string) {
	if r, ok := tx.Repositories.Get(id); ok && !r.Filled {
		tx.changeRepository(id, func(r *Repository) { r.Filled = true })
	}
}

// StartBackup reports that a node has begun an attempt.
type StartBackup struct {
	ID      string `cbor:"id"`
	Attempt int32  `cbor:"attempt"`
}

func (c *StartBackup) apply(tx *Tx) (string, error) {
	return tx.changeBackup(c.ID, func(b *Backup) error { return b.Start(tx.node(), c.Attempt, tx.At) })
}

// FinishBackup reports how an attempt ended.
type FinishBackup struct {
	ID      string  `cbor:"id"`
	Attempt int32   `cbor:"attempt"`
	Outcome Outcome `cbor:"outcome"`
}

func (c *FinishBackup) apply(tx *Tx) (string, error) {
	return tx.changeBackup(c.ID, func(b *Backup) error {
		tx.warnOfOldAgent(b, &c.Outcome)
		if b.Anomaly != "" && b.Attempt == c.Attempt && c.Outcome.Status == Succeeded {
			return b.CheckAttempt(tx.node(), c.Attempt) // a repeated report
		}
		if err := tx.checkSnapshot(b, c.Outcome.Snapshot); err != nil {
			return err
		}
		if again, err := tx.finish(&b.Run, c.Attempt, &c.Outcome); again || err != nil {
			return err
		}
		b.Snapshot, b.Stats, b.Missing = c.Outcome.Snapshot, c.Outcome.Stats, c.Outcome.Missing
		if b.good() && tx.Version() >= 2 {
			if b.Anomaly = tx.anomaly(b); b.Anomaly != "" {
				b.Status, b.Error = Warning, check.Truncate(b.Anomaly, maxMessage)
				c.Outcome.Warnings = append([]string{b.Anomaly}, c.Outcome.Warnings...)
			}
		}
		if b.Snapshot != "" {
			tx.markChanged(b.Repository, false)
		}
		tx.detail = string(b.Status)
		if t, ok := tx.Tasks.Get(b.Task); ok {
			b.Retry(t.Retry, b.Until, tx.At)
		}
		tx.warn(b.ID, c.Outcome.Warnings)
		tx.listWarnings(b.ID, c.Outcome.AllWarnings)
		tx.keepOutput(b.ID, c.Outcome.Log)
		return nil
	})
}

// StopBackup fails a backup that has run out of time. A waiting backup fails at once, an
// active one when its node has stopped it.
type StopBackup struct {
	ID      string `cbor:"id"`
	Attempt int32  `cbor:"attempt"` // that the plan saw
	Reason  string `cbor:"reason"`
}

func (c *StopBackup) apply(tx *Tx) (string, error) {
	return tx.changeBackup(c.ID, func(b *Backup) error {
		tx.detail = c.Reason
		return b.Stop(c.Attempt, c.Reason, tx.At)
	})
}

// CancelBackup cancels a backup that has not ended.
type CancelBackup struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

func (c *CancelBackup) apply(tx *Tx) (string, error) {
	return tx.changeBackup(c.ID, func(b *Backup) error {
		if err := checkUnchanged(&b.Meta, c.IfIndex); err != nil {
			return err
		}
		return b.CancelAt(tx.At)
	})
}
