package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bcm/fsm/table"
)

// Before a restore replaces or removes files, its node stores exactly those in an undo backup. That backup runs
// within the attempt of the restore, and goes to the bin as soon as it ends. It never leaves the bin with its data, so
// no rule about the backups of a client counts it, and nobody browses or downloads it. An undo is a restore of it to
// the paths that it has recorded.
//
// A restore has several undo backups if it was interrupted and continued. An undo puts the first one back. What
// the others have beyond it was changed between two attempts, and is restored beside the files.

// minUndoTime is how long a restore can be undone if the bin is switched off.
const minUndoTime = Day

// undoTaskPrefix can't begin the name of a task, because it has a space.
const undoTaskPrefix = "undo "

// UndoTask returns the name that the snapshot of an undo backup has in place of a task's.
func UndoTask(restore string) string { return undoTaskPrefix + restore }

// IsUndoTask reports whether a name is a result of [UndoTask].
func IsUndoTask(task string) bool { return strings.HasPrefix(task, undoTaskPrefix) }

// UndoOrder lets the node of a restore write the undo backup that it has begun.
type UndoOrder struct {
	ID         string            `cbor:"id"`
	Client     string            `cbor:"client"` // name
	Fence      Fence             `cbor:"fence"`
	Repository *RepositoryAccess `cbor:"repository"` // without the password, which is that of the restore
}

// RestoreOf returns the id of the restore that has stored an undo backup, "" if the state has no such job.
func (t *Tables) RestoreOf(b *Backup) string {
	if b.IsUndo {
		for j := range t.Jobs.By("undo", b.ID) {
			return j.ID
		}
	}

	return ""
}

// NeedsUndoBackup reports whether the restore may destroy files that it has to store first.
func (r *Restore) NeedsUndoBackup() bool {
	return r.Overwrite.Replaces() && !r.DryRun && !r.NoUndo && !r.IsOfWorkload()
}

// UndoBinEntry returns the entry of an undo backup that goes to the bin now.
func (tx *Tx) UndoBinEntry(by string) *BinEntry {
	return &BinEntry{DeletedAt: tx.At, Keep: max(tx.BinRule().Keep, minUndoTime), By: by}
}

// WhyNoUndoBackup returns why a restore can't store the files that it replaces now, "" if it can.
func (t *Tables) WhyNoUndoBackup(j *Job) string {
	r, ok := t.Repositories.Get(j.Repository)
	if !ok {
		return "the repository was removed"
	}

	if t.ClientOfRestore(j) == "" {
		return "repository " + r.Name + " has no client"
	}

	// An agent has the key of its repository, and must not get the files of another machine.
	c := t.EnrolledClient(r.ID)
	if c != nil && c.Node != j.RequestedNode {
		return "they would be in repository " + r.Name + ", where the machine of client " + c.Name + " could read them"
	}

	for _, volume := range append(OpenVolumes(t, r), r) {
		switch primary := volume.Primary(); {
		case primary == "":
			return "repository " + r.Name + " has no storage to write to"
		case !IsVolumeAvailable(t, primary):
			return "storage " + t.NodeName(primary) + " is not available"
		case RefillSource(t, volume) != "":
			return "storage " + t.NodeName(primary) + " is still getting repository " + r.Name + " back"
		}
	}

	return ""
}

// ClientOfRestore returns the client of the restored backup. For a snapshot, any client of the repository will do.
func (t *Tables) ClientOfRestore(j *Job) string {
	b, _ := t.Backups.Get(j.Backup)
	for c := range t.Clients.By("repository", j.Repository) {
		if b == nil || b.Client == c.ID {
			return c.ID
		}
	}

	return ""
}

// LosesFiles reports whether a restore has replaced or removed files, or would do so.
func (j *Job) LosesFiles() bool {
	return slices.ContainsFunc(j.Changes, func(c Change) bool {
		return c.Kind == ReplacedFile || c.Kind == RemovedFile
	})
}

// UndoBackupsOf returns the undo backups of a restore that have stored files, the oldest first. isWhole is false if one
// of them has left the bin.
func (t *Tables) UndoBackupsOf(j *Job) (stored []*Backup, isWhole bool) {
	isWhole = true
	for _, id := range j.UndoBackups {
		b, ok := t.Backups.Get(id)
		switch {
		case ok && b.Bin != nil:
			stored = append(stored, b)
		case !ok || b.Result() == Succeeded:
			isWhole = false
		}
	}

	return stored, isWhole
}

// WhyNoUndo returns why a job can't be undone now, "" if it can.
func (t *Tables) WhyNoUndo(j *Job) string {
	b, _ := t.Backups.Get(j.Backup)
	stored, isWhole := t.UndoBackupsOf(j)

	switch r := &j.Restore; {
	case j.Kind != RestoreJob:
		return fmt.Sprintf("it is a %s job, not a restore", j.Kind)
	case r.Disk != "":
		return "bcm doesn't store what a restore overwrites on a disk"
	case r.IsOfDatabase(b):
		return "it restores a database into an empty folder, which you can remove"
	case r.DryRun:
		return "it is a dry run, which changes nothing"
	case r.NoUndo:
		return "it was started with --no-undo"
	case !j.Status.Ended():
		return "it has not ended; wait, or cancel it first"
	case !isWhole:
		return "the files that it has replaced or removed have left the bin"
	case len(stored) > 0:
		return ""
	case j.LosesFiles():
		return "it has stored none of the files that it has replaced or removed"
	}

	return "it has replaced and removed no file, and the files that it has added stay"
}

// UndoUntil returns until when a job can be undone, 0 if it can't.
func (t *Tables) UndoUntil(j *Job) (until table.Time) {
	if len(j.UndoBackups) == 0 || t.WhyNoUndo(j) != "" {
		return 0
	}

	stored, _ := t.UndoBackupsOf(j)
	for _, b := range stored {
		until = min(cmp.Or(until, t.BinUntil(b)), t.BinUntil(b))
	}

	return until
}

// FirstRestore returns the restore that a chain of undos began with, nil if its job is gone.
func (t *Tables) FirstRestore(id string) *Job {
	j, ok := t.Jobs.Get(id)
	for ok && j.Restore.Undoes != "" {
		j, ok = t.Jobs.Get(j.Restore.Undoes)
	}

	return j
}

// RestoreUsing returns an unfinished restore that has stored an undo backup or reads it, nil if there is none.
func (t *Tables) RestoreUsing(b *Backup) *Job {
	restore := t.RestoreOf(b)
	if restore == "" {
		return nil
	}

	for j := range t.Jobs.By("open", b.Repository) {
		if j.ID == restore || j.Restore.Undoes == restore {
			return j
		}
	}

	return nil
}

// guardsOfUndo returns what else guards an undo backup: all that guards the files of its restore.
func (t *Tables) guardsOfUndo(b *Backup) []ObjectRef {
	first := t.FirstRestore(t.RestoreOf(b))
	if first == nil {
		return t.allGuards()
	}

	return t.guardsOfJob(first)
}
