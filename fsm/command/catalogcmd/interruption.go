package catalogcmd

import (
	"cmp"
	"fmt"

	"bcm/fsm"
	"bcm/fsm/audit"
	"bcm/fsm/catalog"
	"bcm/fsm/check"
	"bcm/fsm/grid"
	"bcm/fsm/run"
)

// InterruptBackup gives up an attempt because its node is gone or no longer runs it.
type InterruptBackup struct {
	ID      string `cbor:"id"`
	Attempt int32  `cbor:"attempt"`
	Reason  string `cbor:"reason"`
}

func (c *InterruptBackup) Apply(tx *fsm.Tx) (string, error) {
	return changeBackup(tx, c.ID, func(b *catalog.Backup) error {
		tx.Detail = c.Reason
		most := int32(fsm.MaxAttempts)
		if t, ok := tx.Tasks.Get(b.Task); ok {
			most = max(most, t.Retry.Attempts)
		}

		return InterruptRun(tx, &b.Run, c.Attempt, most, c.Reason)
	})
}

// InterruptRun gives up an attempt. It doesn't count if a client's machine is asleep or switched
// off.
func InterruptRun(tx *fsm.Tx, r *fsm.Run, attempt, most int32, reason string) error {
	n, ok := clientMachine(tx, r)
	if ok && (!n.Up() || reason == run.AgentStopped) {
		r.Absences++
	}
	return r.Interrupt(tx.AuthorNode(), attempt, most, reason, tx.At)
}

// FinishRun records the end of an attempt. A machine that wakes up has lost its access to the
// storage; the resulting failure doesn't end the run.
func FinishRun(tx *fsm.Tx, r *fsm.Run, attempt int32, o *fsm.Outcome) (again bool, err error) {
	_, ok := clientMachine(tx, r)
	if ok && r.GivenUp() && o.Status == fsm.Failed {
		return false, fsm.Errorf(fsm.Conflict, "attempt %d was interrupted, and another one follows", attempt)
	}
	return r.Finish(tx.AuthorNode(), attempt, o.Status, o.Message(), tx.At)
}

// clientMachine returns the node of a run if it may come and go: the own agent of a client.
func clientMachine(tx *fsm.Tx, r *fsm.Run) (*grid.Node, bool) {
	n, ok := tx.Nodes.Get(r.Node)
	return n, ok && n.Has(grid.RoleClient) && tx.Version() >= 6
}

// ReportCleanup reports how the command after a backup ended. It also counts if the attempt is
// over.
type ReportCleanup struct {
	ID      string `cbor:"id"`
	Attempt int32  `cbor:"attempt"`
	Error   string `cbor:"error,omitempty"` // "" for success
}

func (c *ReportCleanup) Apply(tx *fsm.Tx) (string, error) {
	b, ok := tx.Backups.Get(c.ID)
	if !ok || c.Attempt < 1 || c.Attempt > b.Attempt || c.Attempt == b.Attempt && b.Node != tx.AuthorNode() {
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

// IsRoutine reports whether the command succeeded as before, and the result that follows says so.
func (c *ReportCleanup) IsRoutine(v *fsm.View) bool {
	b, ok := v.Backups.Get(c.ID)
	if !ok || c.Error != "" || b.Attempt != c.Attempt || !b.Status.Live() {
		return false
	}

	t, ok := v.Tasks.Get(b.Task)
	return ok && t.CleanupFailure == nil
}
