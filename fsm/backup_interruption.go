package fsm

import (
	"cmp"
	"fmt"

	"bcm/fsm/check"
	"bcm/fsm/run"
)

// InterruptBackup gives up an attempt because its node is gone or no longer runs it.
type InterruptBackup struct {
	ID      string `cbor:"id"`
	Attempt int32  `cbor:"attempt"`
	Reason  string `cbor:"reason"`
}

func (c *InterruptBackup) apply(tx *Tx) (string, error) {
	return tx.changeBackup(c.ID, func(b *Backup) error {
		tx.detail = c.Reason
		most := int32(MaxAttempts)
		if t, ok := tx.Tasks.Get(b.Task); ok {
			most = max(most, t.Retry.Attempts)
		}
		return tx.interrupt(&b.Run, c.Attempt, most, c.Reason)
	})
}

// interrupt gives up an attempt. It doesn't count if a client's machine is asleep or switched off.
func (tx *Tx) interrupt(r *Run, attempt, most int32, reason string) error {
	if n, ok := tx.clientMachine(r); ok && (!n.Up() || reason == run.AgentStopped) {
		r.Absences++
	}
	return r.Interrupt(tx.node(), attempt, most, reason, tx.At)
}

// finish records the end of an attempt. A machine that wakes up has lost its access to the
// storage; the resulting failure doesn't end the run.
func (tx *Tx) finish(r *Run, attempt int32, o *Outcome) (again bool, err error) {
	if _, ok := tx.clientMachine(r); ok && r.GivenUp() && o.Status == Failed {
		return false, Errorf(Conflict, "attempt %d was interrupted, and another one follows", attempt)
	}
	return r.Finish(tx.node(), attempt, o.Status, o.Message(), tx.At)
}

// clientMachine returns the node of a run if it may come and go: the own agent of a client.
func (tx *Tx) clientMachine(r *Run) (*Node, bool) {
	n, ok := tx.Nodes.Get(r.Node)
	return n, ok && n.Has(RoleClient) && tx.Version() >= 6
}

// ReportCleanup reports how the command after a backup ended. It also counts if the attempt is over.
type ReportCleanup struct {
	ID      string `cbor:"id"`
	Attempt int32  `cbor:"attempt"`
	Error   string `cbor:"error,omitempty"` // "" for success
}

func (c *ReportCleanup) apply(tx *Tx) (string, error) {
	b, ok := tx.Backups.Get(c.ID)
	if !ok || c.Attempt < 1 || c.Attempt > b.Attempt || c.Attempt == b.Attempt && b.Node != tx.node() {
		return "", Errorf(Conflict, "the node did not have attempt %d of backup %s", c.Attempt, c.ID)
	}
	if err := tx.checkBackupNode(b.Client, tx.node()); err != nil {
		return "", err
	}

	tx.about(backups.Name, b.ID, NameOf(tx.Tombstones, tx.Clients, b.Client))
	tx.detail = fmt.Sprintf("attempt %d: %s", c.Attempt, cmp.Or(c.Error, run.CleanedUp))
	if old, ok := tx.Tasks.Get(b.Task); ok {
		t := *old
		t.CleanupFailure = t.CleanupFailure.After(b.ID, tx.node(), check.Truncate(c.Error, maxDetail), tx.At)
		put(tx, tx.Tasks, &t)
	}
	return b.ID, nil
}

// routine reports whether the command succeeded as before, and the result that follows says so.
func (c *ReportCleanup) routine(v *View) bool {
	b, ok := v.Backups.Get(c.ID)
	if !ok || c.Error != "" || b.Attempt != c.Attempt || !b.Status.Live() {
		return false
	}
	t, ok := v.Tasks.Get(b.Task)
	return ok && t.CleanupFailure == nil
}
