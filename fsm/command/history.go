package command

import (
	"cmp"
	"fmt"
	"strings"

	"bcm/fsm"
	"bcm/fsm/table"
)

// MissSlots records scheduled times of a task that have passed without a backup.
type MissSlots struct {
	Task  string       `cbor:"task"`
	Slots []table.Time `cbor:"slots"` // the oldest first
}

// MaxMissedSlots bounds the slots of one command.
const MaxMissedSlots = 2000

// Apply uses the slots up, so that none is recorded twice.
func (c *MissSlots) Apply(tx *fsm.Tx) (string, error) {
	old, ok := tx.Tasks.Get(c.Task)
	if !ok {
		return "", fsm.MissingObject("task", c.Task)
	}
	if len(c.Slots) == 0 || len(c.Slots) > MaxMissedSlots {
		return "", fsm.InvalidField("slots", "must have 1 to %d times", MaxMissedSlots)
	}

	t := *old
	for _, slot := range c.Slots {
		if slot <= t.LastSlot || slot > tx.At.Add(maxSlotAhead) {
			return "", fsm.Errorf(fsm.Conflict, "slot %s of task %s is used, or has not come", slot, t.Ref())
		}
		t.LastSlot = slot
	}

	fsm.Put(tx, tx.Tasks, &t)
	for _, slot := range c.Slots {
		tx.RecordDay(t.Client, t.ID, slot, func(d *fsm.DayFigures) { d.Missed++ })
	}

	tx.Detail = fmt.Sprintf("no backup started for %s", c.Slots[0])
	if more := len(c.Slots) - 1; more > 0 {
		tx.Detail += fmt.Sprintf(" and %s, up to %s", fsm.Plural(more, "later time"), t.LastSlot)
	}

	return t.ID, nil
}

func describeUse(t *fsm.Tables, b *fsm.Backup, what string) string {
	return fmt.Sprintf("backup of %s from %s: %s", fsm.NameOf(t.Tombstones, t.Clients, b.Client),
		cmp.Or(b.TakenAt, b.FinishedAt), what)
}

// recordUse records what somebody does with a backup, in the audit row and in the history. Reports find such
// rows by the client that they mention.
func recordUse(tx *fsm.Tx, b *fsm.Backup, what string, count func(*fsm.DayFigures)) {
	if tx.ReplaysBefore(10) {
		return
	}

	tx.Detail = describeUse(tx.Tables, b, what)
	tx.Mentions = []fsm.ObjectRef{{Noun: tx.Clients.Name(), ID: b.Client}}
	tx.RecordDay(b.Client, b.Task, tx.At, count)
}

// recordRestore records what a restore takes, and where it goes.
func recordRestore(tx *fsm.Tx, j *fsm.Job) {
	if j.Kind != fsm.RestoreJob || j.Restore.DryRun || tx.ReplaysBefore(10) {
		return
	}

	r := &j.Restore
	target := r.Target
	if r.Origin {
		target = "the original place"
	}

	// The target comes first, because a long list of paths is cut off.
	what := fmt.Sprintf("restore to %s on %s of %s", target, tx.NodeName(j.RequestedNode), cmp.Or(r.Path, "/"))
	if r.Undoes != "" {
		what = fmt.Sprintf("undo of restore %s to %s on %s", r.Undoes, target, tx.NodeName(j.RequestedNode))
	}
	if r.NoUndo {
		what += " with --no-undo"
	}
	if len(r.Only) > 0 {
		what += ", only " + strings.Join(r.Only, ", ")
	}
	if len(r.Exclude) > 0 {
		what += ", without " + strings.Join(r.Exclude, ", ")
	}

	if b, ok := tx.Backups.Get(j.Backup); ok {
		recordUse(tx, b, what, func(d *fsm.DayFigures) { d.Restores++ })
		return
	}

	repository := fsm.NameOf(tx.Tombstones, tx.Repositories, j.Repository)
	tx.Detail = fmt.Sprintf("snapshot %s of repository %s: %s", j.Snapshot, repository, what)
	tx.Mentions = []fsm.ObjectRef{{Noun: tx.Repositories.Name(), ID: j.Repository}}

	for c := range tx.Clients.By("repository", j.Repository) { // the state doesn't know whose snapshot it is
		tx.Mentions = append(tx.Mentions, fsm.ObjectRef{Noun: tx.Clients.Name(), ID: c.ID})
		tx.RecordDay(c.ID, "", tx.At, func(d *fsm.DayFigures) { d.Restores++ })
		break
	}
}

// recordDrill counts a restore drill that has just ended.
func recordDrill(tx *fsm.Tx, old, j *fsm.Job) {
	b, ok := tx.Backups.Get(j.Backup)
	if !ok || j.Kind != fsm.DrillJob || old.Status.Ended() || b.IsImport() {
		return
	}

	switch {
	case j.HasUnrunCheck():
		tx.RecordDay(b.Client, b.Task, tx.At, func(d *fsm.DayFigures) { d.ChecksNotRun++ })
	case j.Status == fsm.Failed:
		tx.RecordDay(b.Client, b.Task, tx.At, func(d *fsm.DayFigures) { d.DrillsFailed++ })
	case j.Status.Ended() && j.Report.Proves():
		tx.RecordDay(b.Client, b.Task, tx.At, func(d *fsm.DayFigures) {
			d.DrillsPassed++
			if check := j.Report.Check; check != nil {
				d.ChecksPassed++
				d.CheckRestoreMillis += check.RestoreTook.Milliseconds()
			}
		})
	}
}

// recordRestoreResult counts a restore that has just ended, on the day on which [recordRestore] has counted it.
func recordRestoreResult(tx *fsm.Tx, old, j *fsm.Job) {
	if j.Kind != fsm.RestoreJob || j.Restore.DryRun || old.Status.Ended() || tx.ReplaysBefore(14) {
		return
	}

	count := func(d *fsm.DayFigures) {
		if j.Status == fsm.Failed {
			d.RestoresFailed++
		} else if hasSucceeded(j) && (j.Result() == string(j.Status) || tx.AwaitsFormat(17)) {
			d.RestoresGood++
		}
	}
	if b, ok := tx.Backups.Get(j.Backup); ok {
		tx.RecordDay(b.Client, b.Task, j.CreatedAt, count)
		return
	}

	for c := range tx.Clients.By("repository", j.Repository) {
		tx.RecordDay(c.ID, "", j.CreatedAt, count)
		break
	}
}

// recordTaskChange records the parts of a change that reports need.
func recordTaskChange(tx *fsm.Tx, old, t *fsm.Task) {
	tx.RecordStop(t, tx.StoppedUntil(old))
	tx.RecordLabels(t.Client, &old.Meta, old.Labels, t.Labels)

	if old.Retention != t.Retention && !tx.ReplaysBefore(14) {
		tx.Mentions = append(tx.Mentions, fsm.ObjectRef{Noun: tx.Clients.Name(), ID: t.Client}) // see [recordUse]
	}
}
