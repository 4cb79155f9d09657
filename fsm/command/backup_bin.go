package command

import (
	"cmp"
	"fmt"

	"bcm/internal/advice"

	"bcm/fsm"
)

// putInBin keeps the snapshot of a good backup that is being deleted, unless the bin is switched off.
func putInBin(tx *fsm.Tx, b *fsm.Backup) {
	keep := tx.BinRule().Keep
	if keep == 0 {
		return
	}

	b.Bin = &fsm.BinEntry{DeletedAt: tx.At, Keep: keep, By: tx.By}
	t, ok := tx.Tasks.Get(b.Task)
	if ok && tx.AuthorUser() == nil {
		b.Bin.Change = t.Change
	}
}

// beginChange gives a change of a task an id, if it can make the retention delete backups.
func beginChange(tx *fsm.Tx, old, t *fsm.Task, request string) {
	const idLength = 8

	if !tx.ReplaysBefore(14) && (t.Retention != old.Retention || t.Schedule != old.Schedule) {
		t.Change = fsm.DeriveID("change", tx.By, cmp.Or(request, fmt.Sprint(tx.Index)))[:idLength]
	}
}

// endChange records that a task has a new backup, so that later deletions are not due to its last change.
func endChange(tx *fsm.Tx, b *fsm.Backup) {
	old, ok := tx.Tasks.Get(b.Task)
	if ok && old.Change != "" && b.IsStored() {
		t := *old
		t.Change = ""
		fsm.Put(tx, tx.Tasks, &t)
	}
}

// UndeleteBackups takes backups out of the bin, all or none.
type UndeleteBackups struct {
	IDs []string `cbor:"ids"`
}

// Apply refuses a backup whose client or repository was removed.
func (c *UndeleteBackups) Apply(tx *fsm.Tx) (string, error) {
	return takeFromBin(tx, c.IDs, func(b *fsm.Backup) error {
		if b.IsUndo {
			return fsm.Errorf(fsm.Conflict, "backup %s stays in the bin%s", b.ID, b.BinAdvice())
		}

		r, ok := tx.Repositories.Get(b.Repository)
		if !ok {
			return fsm.Errorf(fsm.Conflict, "the repository of backup %s was removed; until the storages have "+
				"deleted it, you can bring it back: bcm storage repository adopt %s", b.ID, advice.Quote(b.Repository))
		}
		if !tx.Clients.Has(b.Client) { // its access list is gone, too
			return fsm.Errorf(fsm.Conflict, "the client of backup %s was removed; until %s, you can still get the "+
				"files: bcm storage repository restore %s %s --node NODE --target FOLDER",
				b.ID, tx.BinUntil(b), advice.Quote(r.Name), b.Snapshot)
		}

		tx.Undelete(b)
		return nil
	})
}

// EmptyBin deletes backups in the bin for good. Jobs remove their snapshots.
type EmptyBin struct {
	IDs []string `cbor:"ids"`
}

// Apply lets only users do that before the time of a backup is over. It refuses protected backups.
func (c *EmptyBin) Apply(tx *fsm.Tx) (string, error) {
	return takeFromBin(tx, c.IDs, func(b *fsm.Backup) error {
		err := cmp.Or(CheckUnprotected(b, tx.SureTime()), CheckNotInUse(tx.Tables, b))
		if err != nil && !tx.ReplaysBefore(15) {
			return err
		}

		until := tx.BinUntil(b)
		if tx.AuthorUser() == nil && tx.SureTime() < until {
			return fsm.Errorf(fsm.Conflict, "backup %s stays in the bin until %s", b.ID, until)
		}

		b.Omissions = nil
		if !tx.Repositories.Has(b.Repository) {
			b.Snapshot = ""
			return nil
		}

		return queueForget(tx, b, fsm.DeriveID("forget", b.ID, fmt.Sprint(tx.Epoch(), tx.Index)))
	})
}

// takeFromBin changes backups that leave the bin, and gives each an audit row.
func takeFromBin(tx *fsm.Tx, ids []string, change func(b *fsm.Backup) error) (string, error) {
	if len(ids) == 0 {
		return "", fsm.InvalidField("backups", "name at least one")
	}

	for i, id := range ids {
		_, err := changeBackup(tx, id, func(b *fsm.Backup) error {
			if b.Bin == nil {
				return NotInBin(b)
			}

			client := fsm.NameOf(tx.Tombstones, tx.Clients, b.Client)
			if detail := fmt.Sprintf("backup of %s from %s", client, b.FinishedAt); i == 0 {
				tx.Detail = detail
			} else {
				tx.AddAuditRow(fsm.ObjectRef{Noun: tx.Backups.Name(), ID: id, Name: client}, detail)
			}

			err := change(b)
			b.Bin = nil
			return err
		})
		if err != nil {
			return "", err
		}
	}

	return ids[0], nil
}

// NotInBin returns the error for a backup that should be in the bin.
func NotInBin(b *fsm.Backup) error {
	if b.Status != fsm.Deleted {
		return fsm.Errorf(fsm.Conflict, "backup %s is not deleted", b.ID)
	}

	return fsm.Errorf(fsm.Conflict, "backup %s is not in the bin: it is deleted for good, or has stored nothing", b.ID)
}
