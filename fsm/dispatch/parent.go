package dispatch

import (
	"slices"

	"bcm/fsm"
)

// addParent tells the backup of a database, a disk or a machine which earlier ones it can rely on. A node can't see
// that: a snapshot may be damaged, deleted or unknown to the cluster.
func addParent(v *fsm.View, b *fsm.Backup, o *fsm.Order) {
	r, ok := v.Repositories.Get(b.Repository)
	if !ok || !v.SourceOf(b).IsWorkload() {
		return
	}

	o.TaskID, o.LogOnly = b.Task, b.Part == fsm.LogPart
	o.AsksToCopy = b.Task != ""

	usable := slices.DeleteFunc(v.GoodBackups(b.Task), func(old *fsm.Backup) bool {
		return old.Cursor == nil || old.Repository != r.ID
	})
	if len(usable) == 0 {
		return
	}

	if beside := copyBeside(usable); beside != nil {
		o.Ahead = usable[0].Snapshot
		usable = slices.Insert(usable, 0, beside)
	}

	o.Parent = usable[0].Snapshot
	if i := slices.IndexFunc(usable, func(old *fsm.Backup) bool { return hasAllCopies(v, r, old) }); i >= 0 {
		o.Copied = usable[i].Snapshot
	}
}

// copyBeside returns the copy of a database that the newest backup may not have known, or nil.
func copyBeside(newestFirst []*fsm.Backup) *fsm.Backup {
	newest := newestFirst[0]
	i := slices.IndexFunc(newestFirst, func(b *fsm.Backup) bool { return b.Part.IsCopy() })
	if i <= 0 {
		return nil
	}

	other := newestFirst[i]
	if other.FinishedAt < newest.CreatedAt || other.History() != newest.History() {
		return nil
	}

	return other
}

// hasAllCopies reports whether each volume has a backup as often as wanted, or as the grid's storages allow.
func hasAllCopies(v *fsm.View, r *fsm.Repository, b *fsm.Backup) bool {
	for _, volume := range fsm.AllVolumes(v.Tables, r) {
		whole := slices.DeleteFunc(v.Copies(volume), func(c fsm.Replica) bool {
			return !v.Nodes.Has(c.Storage) || !c.HasBackup(b)
		})
		if len(whole) < min(v.WantedCopies(r.ID), len(volume.Storages)) {
			return false
		}
	}

	return true
}
