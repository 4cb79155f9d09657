package dispatch

import "bcm/fsm"

// addUndo adds to the order of a restore what it needs to store the files that it replaces, or to put them back.
func addUndo(v *fsm.View, j *fsm.Job, o *fsm.Order) {
	o.Undoable = j.Restore.NeedsUndoBackup() && !v.AwaitsFormat(17)

	for _, id := range j.UndoBackups {
		b, ok := v.Backups.Get(id)
		if !ok || !b.Status.Live() {
			continue
		}

		if own := BackupOrder(v, b); own.Repository != nil {
			own.Repository.Sealed = nil
			o.Undo = &fsm.UndoOrder{
				ID:         b.ID,
				Client:     own.Client,
				Fence:      b.Fence,
				Repository: own.Repository,
			}
		}
	}

	if undone, ok := v.Jobs.Get(j.Restore.Undoes); ok {
		stored, _ := v.UndoBackupsOf(undone)
		for _, b := range stored {
			if b.ID != j.Backup {
				o.MoreSnapshots = append(o.MoreSnapshots, b.Snapshot)
			}
		}
	}
}
