package command

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// These parts of the rules in state_rules.go keep data from being deleted, overwritten or mistaken.

// keepUndeletions repeats the undeletions since the snapshot. The retention spares these backups anew, because
// the rule that deleted them may be back.
func keepUndeletions(r *restoration) {
	tx := r.tx
	keepInBoth(tx, tx.Backups, r.present.Backups, func(b, now *fsm.Backup) bool {
		if !now.IsStored() || now.UndeletedAt <= b.UndeletedAt {
			return false
		}
		if tx.CanUndelete(b) {
			tx.Undelete(b)
		}

		b.UndeletedAt = tx.At
		return b.IsStored()
	})

	tx.UndeleteProtected()
}

// keepInBoth calls merge for each row that both states have, and stores the row if merge reports a change.
func keepInBoth[T any](tx *fsm.Tx, restored, previous table.Table[T], merge func(row, now *T) bool) {
	for _, old := range slices.Collect(restored.All()) {
		row := *old
		now, exists := previous.Get(restored.Meta(old).ID)
		if exists && merge(&row, now) {
			fsm.Put(tx, restored, &row)
		}
	}
}

// adjustHome keeps the present home of a task, unless that was found for another source or other nodes.
func adjustHome(_ *restoration, t, saved, now *fsm.Task) {
	isSame := slices.Equal(saved.Source.Paths, now.Source.Paths) && slices.Equal(saved.Nodes, now.Nodes) &&
		saved.Source.HasProducerOf(&now.Source)
	if isSame {
		t.Home = presentIfSet(saved.Home, now.Home)
	}
}

// cancelStaleJobs cancels synchronisations, whose steps come from another state, and the restores of files that have
// ended since the snapshot. These would overwrite their targets again.
func cancelStaleJobs(r *restoration) {
	for s := range r.present.Servers.All() {
		cancelOrders(r.tx, s.ID, "sync")
	}

	for _, saved := range slices.Collect(r.tx.Jobs.By("kind", string(fsm.RestoreJob))) {
		now, exists := r.present.Jobs.Get(saved.ID)
		if !saved.Status.Ended() && (!exists || now.Status.Ended() || now.Cancel) {
			j := *saved
			_ = j.CancelAt(r.tx.At) // it fails only for jobs that have ended
			fsm.Put(r.tx, r.tx.Jobs, &j)
		}
	}
}
