package catalogcmd

import (
	"cmp"
	"fmt"

	"bcm/fsm"
	"bcm/fsm/audit"
	"bcm/fsm/catalog"
	"bcm/fsm/check"
	"bcm/fsm/run"
)

// ReportCleanup reports how the command after a backup ended. It is accepted even after the
// attempt has ended.
type ReportCleanup struct {
	ID      string `cbor:"id"`
	Attempt int32  `cbor:"attempt"`
	Error   string `cbor:"error,omitempty"` // "" for success
}

// Apply implements [fsm.Command].
func (c *ReportCleanup) Apply(tx *fsm.Tx) (string, error) {
	b, ok := tx.Backups.Get(c.ID)
	if !ok || !mayHaveRun(b, c.Attempt, tx.AuthorNode()) {
		return "", fsm.Errorf(fsm.Conflict, "the node did not have attempt %d of backup %s", c.Attempt, c.ID)
	}
	if err := checkBackupNode(tx.Tables, b.Client, tx.AuthorNode()); err != nil {
		return "", err
	}

	tx.SetObject(catalog.BackupSchema.Name, b.ID, audit.NameOf(tx.Tombstones, tx.Clients, b.Client))
	tx.Detail = fmt.Sprintf("attempt %d: %s", c.Attempt, cmp.Or(c.Error, run.CleanedUp))
	if old, ok := tx.Tasks.Get(b.Task); ok {
		t := *old
		t.CleanupFailure = t.CleanupFailure.After(b.ID, tx.AuthorNode(),
			check.Truncate(c.Error, audit.MaxDetail), tx.At)
		fsm.Put(tx, tx.Tasks, &t)
	}

	return b.ID, nil
}

// IsRoutine reports whether the report needs no log entry: the cleanup succeeded, the task has no
// failure to clear, and the result of the backup is still to come.
func (c *ReportCleanup) IsRoutine(v *fsm.View) bool {
	b, ok := v.Backups.Get(c.ID)
	if !ok || c.Error != "" || b.Attempt != c.Attempt || !b.Status.Live() {
		return false
	}

	t, ok := v.Tasks.Get(b.Task)
	return ok && t.CleanupFailure == nil
}

// mayHaveRun reports whether a node may have run an attempt of a backup. The state only knows the
// node of the last attempt.
func mayHaveRun(b *catalog.Backup, attempt int32, node string) bool {
	if attempt < 1 || attempt > b.Attempt {
		return false
	}

	return attempt < b.Attempt || b.Node == node
}
