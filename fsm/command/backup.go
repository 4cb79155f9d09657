package command

import (
	"cmp"
	"fmt"
	"slices"

	"bcm/fsm"
)

// changeBackup applies change to a copy of a backup and stores the copy.
func changeBackup(tx *fsm.Tx, id string, change func(b *fsm.Backup) error) (string, error) {
	old, ok := tx.Backups.Get(id)
	if !ok {
		return "", fsm.MissingObject("backup", id)
	}

	b := *old
	name := ""
	if c, ok := tx.Clients.Get(b.Client); ok {
		name = c.Name
	}

	tx.SetObject("backups", id, name)
	if err := tx.CheckAccess(tx.GuardsOf(old)...); err != nil {
		return "", err
	}
	if err := change(&b); err != nil {
		return "", err
	}

	deleteIfEnded(tx, &b)
	fsm.Put(tx, tx.Backups, &b)
	tx.RecordResult(old, &b)
	closeDivisionIfEnded(tx, id, &b.Run)

	attemptEnded := old.Status.Live() && !b.Status.Live()
	if attemptEnded || old.Snapshot == "" && b.Snapshot != "" {
		markVolumesOfBackup(tx, &b)
	}

	return id, nil
}

// AssignBackup assigns a queued or interrupted backup to a node. It fails when the backup
// has changed since the plan saw it.
type AssignBackup struct {
	ID       string     `cbor:"id"`
	From     fsm.Status `cbor:"from"`
	Attempt  int32      `cbor:"attempt"` // the last attempt, as the plan saw it
	Node     string     `cbor:"node"`
	Storages []string   `cbor:"storages"`
}

// Apply refuses a node that may not read the client, and records that the repository has data.
func (c *AssignBackup) Apply(tx *fsm.Tx) (string, error) {
	return changeBackup(tx, c.ID, func(b *fsm.Backup) error {
		if err := checkBackupNode(tx.Tables, b.Client, c.Node); err != nil {
			return err
		}
		if err := followClient(tx, b); err != nil {
			return err
		}
		if why := tx.WhyLocked(b.Repository); why != "" {
			return fsm.Errorf(fsm.Conflict, "%s", why)
		}
		if err := assignRun(tx, &b.Run, c.From, c.Attempt, c.Node); err != nil {
			return err
		}

		for _, id := range c.Storages {
			if _, ok := tx.Nodes.Get(id); !ok {
				return fsm.MissingObject("node", id)
			}
		}

		r, ok := tx.Repositories.Get(b.Repository)
		if ok && len(r.Storages) > 0 && !slices.Equal(c.Storages, r.Storages[:1]) {
			return fsm.Errorf(fsm.Conflict, "repository %s is written to %s, not to %v",
				r.Ref(), r.Primary(), c.Storages)
		}

		b.Storages = c.Storages
		a, ok := tx.Assignments.Get(b.Client)
		if ok && slices.Equal(a.Storages, c.Storages) {
			b.Storages = a.Storages // shares the list, to save memory
		}

		markHasData(tx, b.Repository)
		openBackupDivision(tx, b)

		tx.Detail = fmt.Sprintf("attempt %d on node %s", b.Attempt, tx.NodeName(c.Node))
		return nil
	})
}

// markHasData records that a repository has data, or may have some soon.
func markHasData(tx *fsm.Tx, id string) {
	r, ok := tx.Repositories.Get(id)
	if ok && !r.HasData {
		changeRepository(tx, id, func(r *fsm.Repository) { r.HasData = true })
	}
}

// StartBackup reports that a node has begun an attempt.
type StartBackup struct {
	ID      string `cbor:"id"`
	Attempt int32  `cbor:"attempt"`
}

// Apply implements [fsm.Command].
func (c *StartBackup) Apply(tx *fsm.Tx) (string, error) {
	return changeBackup(tx, c.ID, func(b *fsm.Backup) error { return b.Start(tx.AuthorNode(), c.Attempt, tx.At) })
}

// FinishBackup reports how an attempt ended.
type FinishBackup struct {
	ID      string      `cbor:"id"`
	Attempt int32       `cbor:"attempt"`
	Outcome fsm.Outcome `cbor:"outcome"`
}

// Apply compares the result with the last good backup, and schedules a retry after a failure.
func (c *FinishBackup) Apply(tx *fsm.Tx) (string, error) {
	return changeBackup(tx, c.ID, func(b *fsm.Backup) error {
		if b.IsUndo {
			return finishUndoBackup(tx, b, c)
		}

		// Two backups must not share a snapshot: the first one that expires would delete it.
		if adopted, ok := tx.Backups.Get(fsm.AdoptedID(c.Outcome.Snapshot)); ok {
			why := "its node has reported a result from before the recovery, which is listed as backup " + adopted.ID
			return interruptBackup(tx, b, c.Attempt, fsm.Failure{Text: why})
		}

		warnOfOldAgent(tx, b, &c.Outcome)
		warnOfWrongClock(tx, b, &c.Outcome)
		gap := followPromotions(tx, b, &c.Outcome)
		gap = cmp.Or(gap, findGap(tx, b, c.Outcome.Cursor))
		if gap != "" {
			c.Outcome.AddRemark(gap, true)
		}

		if b.Anomaly != "" && b.Attempt == c.Attempt && c.Outcome.Status == fsm.Succeeded {
			return b.CheckAttempt(tx.AuthorNode(), c.Attempt) // a repeated report
		}
		if err := checkSnapshotOwner(tx, b, c.Outcome.Snapshot); err != nil {
			return err
		}

		again, err := finishRun(tx, &b.Run, c.Attempt, &c.Outcome)
		if again || err != nil {
			return err
		}

		b.Snapshot = c.Outcome.Snapshot
		b.Stats, b.Times = c.Outcome.Stats, c.Outcome.Times
		b.Missing = c.Outcome.Missing
		if b.IsStored() && c.Outcome.Proved {
			b.ProvedAt = tx.At
		}

		recordCursor(tx, b, c.Outcome.Cursor, gap)
		queueCopy(tx, b)
		dispute := recordMachine(tx, b, &c.Outcome)
		escape := judgeLinks(tx, b, &c.Outcome)
		recordScreening(tx, b, &c.Outcome)
		if b.IsStored() && !tx.ReplaysBefore(2) {
			if b.Anomaly = detectAnomaly(tx, b, c.Outcome.Sizes, dispute, escape); b.Anomaly != "" {
				b.Status = fsm.Warning
				b.SetError(b.Anomaly)
				c.Outcome.Warnings = append([]string{b.Anomaly}, c.Outcome.Warnings...)
			}

			settleTask(tx, b, &c.Outcome)
		}

		if b.Snapshot != "" {
			markChanged(tx, b.Repository)
		}

		suspectDamage(tx, b.Repository, &b.Run, b.Storages[:min(1, len(b.Storages))]...)
		tx.Detail = string(b.Status)
		if t, ok := tx.Tasks.Get(b.Task); ok {
			b.Retry(t.Retry, b.StartDeadline, tx.At)
		}

		StoreWarnings(tx, b.ID, c.Outcome.Warnings)
		storeWarningList(tx, b.ID, c.Outcome.AllWarnings)
		storeOutput(tx, b.ID, c.Outcome.Log)
		recordOmissions(tx, b, c.Outcome.Omissions)
		endChange(tx, b)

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

// Apply implements [fsm.Command].
func (c *StopBackup) Apply(tx *fsm.Tx) (string, error) {
	return changeBackup(tx, c.ID, func(b *fsm.Backup) error {
		tx.Detail = c.Reason
		return b.Stop(c.Attempt, c.Reason, tx.At)
	})
}

// CancelBackup cancels a backup that has not ended.
type CancelBackup struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

// Apply implements [fsm.Command].
func (c *CancelBackup) Apply(tx *fsm.Tx) (string, error) {
	return changeBackup(tx, c.ID, func(b *fsm.Backup) error {
		if err := fsm.CheckUnchanged(&b.Meta, c.IfIndex); err != nil {
			return err
		}
		if b.IsUndo && b.Status.Live() {
			return fsm.Errorf(fsm.Conflict, "backup %s is a step of a restore; to cancel that: bcm job cancel %s",
				b.ID, tx.RestoreOf(b))
		}
		return b.CancelAt(tx.At)
	})
}

// InterruptBackup gives up an attempt because its node is gone or no longer runs it.
type InterruptBackup struct {
	ID      string    `cbor:"id"`
	Attempt int32     `cbor:"attempt"`
	Reason  string    `cbor:"reason"`
	Cause   fsm.Cause `cbor:"cause,omitempty" since:"9"`
}

// Apply implements [fsm.Command].
func (c *InterruptBackup) Apply(tx *fsm.Tx) (string, error) {
	return changeBackup(tx, c.ID, func(b *fsm.Backup) error {
		if c.Cause == fsm.CauseOtherFiles {
			recordDecline(tx, b)
		}

		return interruptBackup(tx, b, c.Attempt, fsm.Failure{Text: c.Reason, Cause: c.Cause})
	})
}

// interruptBackup gives up an attempt. A task may allow more attempts than other runs have.
func interruptBackup(tx *fsm.Tx, b *fsm.Backup, attempt int32, why fsm.Failure) error {
	maxAttempts := int32(fsm.MaxAttempts)
	if t, ok := tx.Tasks.Get(b.Task); ok {
		maxAttempts = max(maxAttempts, t.Retry.Attempts)
	}

	tx.Detail = why.Text
	return interruptRun(tx, &b.Run, attempt, maxAttempts, why)
}
