package command

import (
	"slices"

	"bcm/fsm"
)

// maxUndoBackups limits what a node can add to the state in one restore.
const maxUndoBackups = 100

// BeginUndoBackup lets the node of a restore store the files that it is about to replace or remove. The node ends the
// backup with [FinishBackup].
type BeginUndoBackup struct {
	ID      string `cbor:"id"`
	Job     string `cbor:"job"`
	Attempt int32  `cbor:"attempt"` // of the job
}

// Apply refuses at once if the repository can't take a backup now, because a person waits for the restore.
func (c *BeginUndoBackup) Apply(tx *fsm.Tx) (string, error) {
	return changeJob(tx, c.Job, func(j *fsm.Job) error {
		if err := j.CheckAttempt(tx.AuthorNode(), c.Attempt); err != nil {
			return err
		}
		if slices.Contains(j.UndoBackups, c.ID) { // a repeated report
			return nil
		}

		mayStore := j.Restore.NeedsUndoBackup() && len(j.UndoBackups) < maxUndoBackups
		if !j.Status.Live() || !mayStore {
			return fsm.Errorf(fsm.Conflict, "%s %s is %s, and may begin no undo backup", j.Kind, j.ID, j.Status)
		}

		b, err := newUndoBackup(tx, j, c.ID)
		if err != nil {
			return err
		}

		j.UndoBackups = append(slices.Clip(j.UndoBackups), b.ID)
		fsm.Put(tx, tx.Backups, b)
		return nil
	})
}

// newUndoBackup returns a running backup in the repository that a restore reads.
func newUndoBackup(tx *fsm.Tx, j *fsm.Job, id string) (*fsm.Backup, error) {
	if err := fsm.CheckNewID(tx.Backups, "backup", id); err != nil {
		return nil, err
	}

	r, ok := tx.Repositories.Get(j.Repository)
	if !ok {
		return nil, fsm.MissingObject("repository", j.Repository)
	}

	if why := tx.WhyNoUndoBackup(j); why != "" {
		return nil, fsm.Errorf(fsm.Conflict, "%s", why)
	}

	return &fsm.Backup{
		ID: id,
		Run: fsm.Run{
			Status:    fsm.Running,
			Attempt:   1,
			Node:      j.Node,
			Fence:     fsm.Fence{Epoch: tx.Epoch(), Index: tx.Index},
			StartedAt: tx.At,
		},
		Client:     tx.ClientOfRestore(j),
		Repository: r.ID,
		Storages:   []string{r.Primary()},
		Level:      fsm.Full,
		IsUndo:     true,
	}, nil
}

// finishUndoBackup records the result of an undo backup. It says nothing about the client, so nothing judges it.
func finishUndoBackup(tx *fsm.Tx, b *fsm.Backup, c *FinishBackup) error {
	if b.Status == fsm.Deleted && b.Result() == c.Outcome.Status { // a repeated report
		return b.CheckAttempt(tx.AuthorNode(), c.Attempt)
	}
	if c.Outcome.Status != fsm.Failed && (c.Outcome.Status != fsm.Succeeded || c.Outcome.Snapshot == "") {
		return fsm.InvalidField("status", "an undo backup has all of its files, or has failed")
	}
	if err := checkSnapshotOwner(tx, b, c.Outcome.Snapshot); err != nil {
		return err
	}
	if _, err := b.Finish(tx.AuthorNode(), c.Attempt, c.Outcome.Status, c.Outcome.Error, tx.At); err != nil {
		return err
	}

	tx.Detail = string(b.Status) + ", for restore " + tx.RestoreOf(b)
	if b.Status == fsm.Succeeded {
		b.Snapshot = c.Outcome.Snapshot
		b.Stats = c.Outcome.Stats
		b.ProvedAt = tx.At
		markChanged(tx, b.Repository)
	}

	return nil
}

// deleteIfEnded moves an undo backup to the bin when its only attempt is over, or deletes it if it has stored nothing.
func deleteIfEnded(tx *fsm.Tx, b *fsm.Backup) {
	if !b.IsUndo || b.Status.Live() || b.Status == fsm.Deleted {
		return
	}

	if b.IsStored() {
		j, _ := tx.Jobs.Get(tx.RestoreOf(b))
		b.Bin = tx.UndoBinEntry(fsm.ValueOf(j).By)
		b.StatusBeforeDeletion = fsm.Succeeded
	} else {
		b.StatusBeforeDeletion, b.FinishedAt = fsm.Failed, tx.At
	}

	b.Status = fsm.Deleted
}

// settleUndoBackups follows a change of a job. An undo backup ends with the attempt that has begun it, and its time in
// the bin counts from the end of the restore.
func settleUndoBackups(tx *fsm.Tx, old, j *fsm.Job) {
	if j.Status.Live() || old.Status.Ended() {
		return
	}

	for _, id := range j.UndoBackups {
		stored, ok := tx.Backups.Get(id)
		if !ok {
			continue
		}

		b := *stored
		switch {
		case b.Status.Live():
			b.Status = fsm.Failed
			b.SetError("the attempt of its restore has ended")
			deleteIfEnded(tx, &b)
			markVolumesOfBackup(tx, &b)
		case b.Bin != nil:
			b.Bin = tx.UndoBinEntry(j.By)
		}
		fsm.Put(tx, tx.Backups, &b)
	}
}

// resolveUndo completes the command for an undo with the backup, the node and the target of the undone restore.
func (c *CreateJob) resolveUndo(tx *fsm.Tx) error {
	undone, ok := tx.Jobs.Get(c.Restore.Undoes)
	if !ok || c.Kind != fsm.RestoreJob {
		return fsm.MissingObject("restore", c.Restore.Undoes)
	}
	if err := tx.CheckAccess(tx.GuardsOf(undone)...); err != nil {
		return err
	}
	if why := tx.WhyNoUndo(undone); why != "" {
		return fsm.Errorf(fsm.Conflict, "job %s can't be undone: %s", undone.ID, why)
	}

	stored, _ := tx.UndoBackupsOf(undone)
	c.Backup = stored[0].ID
	c.Repository = ""
	c.Node = undone.RequestedNode
	c.Restore = fsm.Restore{
		Undoes:    undone.ID,
		Target:    undone.Restore.Target,
		Origin:    undone.Restore.Origin,
		Overwrite: fsm.Always,
		DryRun:    c.Restore.DryRun,
		NoUndo:    c.Restore.NoUndo,
		CheckRoom: c.Restore.CheckRoom,
	}

	return nil
}

// CheckNotInUse returns the error for the deletion of an undo backup that an unfinished restore needs.
func CheckNotInUse(t *fsm.Tables, b *fsm.Backup) error {
	if j := t.RestoreUsing(b); j != nil {
		return fsm.Errorf(fsm.Conflict, "backup %s is in use by restore %s", b.ID, j.ID)
	}
	return nil
}
