package command

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// keepProtections carries over into a restored state all that keeps backups from being deleted or mistaken.
func keepProtections(tx *fsm.Tx, previous *fsm.Tables) {
	keepInBoth(tx, tx.Backups, previous.Backups, func(b, now *fsm.Backup) bool {
		old := b.BackupProtection
		if b.Pinned = b.Pinned || now.Pinned; fsm.ValueOf(now.Hold).Until > fsm.ValueOf(b.Hold).Until {
			b.Hold = now.Hold
		}

		return b.BackupProtection != old
	})

	if tx.Version() >= fsm.ProtectedBinSince {
		keepUndeletions(tx, previous)
		tx.UndeleteProtected()
	}

	keepInBoth(tx, tx.Tasks, previous.Tasks, func(t, now *fsm.Task) bool {
		old := t.Retention
		t.Retention = longerRetention(old, now.Retention)

		return t.Retention != old
	})

	// Otherwise a backup manager would read the paths of a machine from its own disks.
	keepInBoth(tx, tx.Clients, previous.Clients, func(c, now *fsm.Client) bool {
		if c.Node != "" || now.Node == "" {
			return false
		}

		c.Node = fsm.AwaitedAgent
		return true
	})

	for name, isStricter := range map[string]bool{
		fsm.ApprovalSetting: previous.ApprovalRule().Required && !tx.ApprovalRule().Required,
		fsm.BinSetting:      previous.BinRule().Keep > tx.BinRule().Keep,
		fsm.AuditSetting:    previous.AuditRule().Keep > tx.AuditRule().Keep,
	} {
		if isStricter {
			copyRow(tx, tx.Settings, previous.Settings, name)
		}
	}
}

// keepUndeletions repeats the undeletions since the snapshot. The retention spares these backups anew, because
// the rule that deleted them may be back.
func keepUndeletions(tx *fsm.Tx, previous *fsm.Tables) {
	keepInBoth(tx, tx.Backups, previous.Backups, func(b, now *fsm.Backup) bool {
		if !now.IsStored() || now.UndeletedAt <= b.UndeletedAt {
			return false
		}
		if tx.CanUndelete(b) {
			tx.Undelete(b)
		}

		b.UndeletedAt = tx.At
		return b.IsStored()
	})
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

// longerRetention returns a retention that keeps all that either of two keeps.
func longerRetention(a, b fsm.Retention) fsm.Retention {
	var keepsAll fsm.Retention
	if a == keepsAll || b == keepsAll {
		return keepsAll
	}

	return fsm.Retention{
		Last:    max(a.Last, b.Last),
		Hourly:  max(a.Hourly, b.Hourly),
		Daily:   max(a.Daily, b.Daily),
		Weekly:  max(a.Weekly, b.Weekly),
		Monthly: max(a.Monthly, b.Monthly),
		Yearly:  max(a.Yearly, b.Yearly),
	}
}
