package dispatch

import (
	"cmp"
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

	o.TaskID = b.Task
	for _, old := range slices.Backward(slices.SortedFunc(v.Backups.By("good", b.Task), fsm.CompareStart)) {
		if old.Cursor == nil || old.Repository != r.ID || !v.Condition(old).Usable {
			continue
		}

		if o.Parent = cmp.Or(o.Parent, old.Snapshot); hasAllCopies(v, r, old) {
			o.Copied = old.Snapshot
			return
		}
	}
}

// hasAllCopies reports whether each volume has a backup as often as wanted, or as the grid's storages allow.
func hasAllCopies(v *fsm.View, r *fsm.Repository, b *fsm.Backup) bool {
	for _, volume := range fsm.AllVolumes(v.Tables, r) {
		whole := slices.DeleteFunc(v.Copies(volume), func(c fsm.Replica) bool {
			return c.Lost > 0 || !v.Nodes.Has(c.Storage) || !c.IsPrimary() && !c.HasFetched(b)
		})
		if len(whole) < min(v.WantedCopies(r.ID), len(volume.Storages)) {
			return false
		}
	}

	return true
}
