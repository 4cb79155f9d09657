package command

import (
	"cmp"

	"bcm/fsm"
	"bcm/fsm/table"
)

// DeleteBackup deletes a backup. Its row stays for some time with the status deleted. A good backup goes
// to the bin. Without that, a job removes its snapshot from the repository. When such a job has failed,
// deleting the backup again creates another one.
type DeleteBackup struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
	Job     string `cbor:"job"` // id of the job that removes the snapshot
}

// Apply refuses a backup that has not ended, is protected, or is in use by a job or a mount.
func (c *DeleteBackup) Apply(tx *fsm.Tx) (string, error) {
	return changeBackup(tx, c.ID, func(b *fsm.Backup) error {
		if err := fsm.CheckUnchanged(&b.Meta, c.IfIndex); err != nil {
			return err
		}
		if b.Status == fsm.Deleted && (b.Snapshot == "" || b.Bin != nil) {
			return fsm.Errorf(fsm.Conflict, "backup %s is deleted already", b.ID)
		}
		if !b.Status.Ended() {
			return fsm.Errorf(fsm.Conflict, "backup %s is %s; cancel it first", b.ID, b.Status)
		}
		if err := CheckUnprotected(b, tx.SureTime()); err != nil {
			return err
		}
		if err := checkNotNeeded(tx, b); err != nil {
			return err
		}

		if !tx.ReplaysBefore(2) && b.Status != fsm.Deleted {
			b.StatusBeforeDeletion = b.Status
		}

		if b.IsStored() {
			recordUse(tx, b, "deleted", func(d *fsm.DayFigures) { d.Deleted++ })
			putInBin(tx, b)
		}

		b.Status = fsm.Deleted
		if b.Snapshot == "" || b.Bin != nil {
			return nil
		}

		return queueForget(tx, b, c.Job)
	})
}

// checkNotNeeded returns an error if a mount, a job or the recovery from an attack needs a backup.
func checkNotNeeded(tx *fsm.Tx, b *fsm.Backup) error {
	if err := checkNotMounted(tx, b); err != nil {
		return err
	}
	if tx.AuthorUser() != nil { // the retention keeps these by itself
		if err := tx.CheckNoAttack(b.Task, b.ID); err != nil {
			return err
		}
	}

	for j := range tx.Jobs.By("backup", b.ID) {
		if !j.Status.Ended() && !isProofBeforeBin(tx, j) {
			return fsm.Errorf(fsm.Conflict, "backup %s is in use by %s %s", b.ID, j.Kind, j.ID)
		}
	}

	return nil
}

// CheckUnprotected returns the error for the deletion of a pinned or held backup.
func CheckUnprotected(b *fsm.Backup, at table.Time) error {
	if why := b.ProtectionReason(at); why != "" {
		return fsm.Errorf(fsm.Conflict, "backup %s is %s: it cannot be deleted%s", b.ID, why, b.BinAdvice())
	}
	return nil
}

// ProtectBackup changes the protection of a backup. Less protection needs the right to
// delete backups.
type ProtectBackup struct {
	ID      string        `cbor:"id"`
	IfIndex uint64        `cbor:"if_index,omitempty"`
	Pinned  fsm.Opt[bool] `cbor:"pinned,omitempty"`
	Hold    *fsm.Hold     `cbor:"hold,omitempty"` // the zero value removes the hold; By is ignored
}

// Apply implements [fsm.Command].
func (c *ProtectBackup) Apply(tx *fsm.Tx) (string, error) {
	return changeBackup(tx, c.ID, func(b *fsm.Backup) error {
		if err := fsm.CheckUnchanged(&b.Meta, c.IfIndex); err != nil {
			return err
		}

		// Without its client, such a backup can't be undeleted, so a person must be able to release it in the bin.
		isKeptInBin := b.Bin != nil && b.ProtectionReason(tx.SureTime()) != "" && !tx.ReplaysBefore(15)
		if !b.IsStored() && !isKeptInBin {
			return fsm.Errorf(fsm.Conflict, "backup %s is %s: there is nothing stored to protect%s",
				b.ID, b.Status, b.BinAdvice())
		}

		after, err := c.protectionAfter(tx, b.BackupProtection)
		if err != nil {
			return err
		}

		by := tx.AuthorUser()
		if by != nil && after.IsWeaker(&b.BackupProtection, tx.SureTime()) {
			by = by.ActingFor(fsm.BackupsDelete)
			missing := tx.Access(by).Need(fsm.BackupsDelete, "backup "+b.ID)
			err := cmp.Or(missing, tx.CheckAccessOf(by, tx.GuardsOf(b)...))
			if err != nil {
				return err
			}
		}

		b.BackupProtection = after
		tx.Detail = after.ProtectionReason(tx.At)
		return nil
	})
}

// protectionAfter returns the protection as it is after the change.
func (c *ProtectBackup) protectionAfter(tx *fsm.Tx, p fsm.BackupProtection) (fsm.BackupProtection, error) {
	fsm.SetIfGiven(&p.Pinned, c.Pinned)
	switch {
	case c.Hold == nil:
	case *c.Hold == fsm.Hold{}:
		p.Hold = nil
	case c.Hold.Until <= tx.At:
		return p, fsm.InvalidField("hold.until", "must lie in the future")
	case c.Hold.Reason == "" || len(c.Hold.Reason) > fsm.MaxEventDetail/2:
		return p, fsm.InvalidField("hold.reason", "say why in 1 to %d bytes", fsm.MaxEventDetail/2)
	default:
		p.Hold = &fsm.Hold{
			Until:  c.Hold.Until,
			Reason: c.Hold.Reason,
			By:     tx.By,
		}
	}

	return p, nil
}

// isProofBeforeBin reports whether a job is the cluster's own check of a backup, which can go on in the bin.
func isProofBeforeBin(tx *fsm.Tx, j *fsm.Job) bool {
	return j.By == "plan:prove" && !tx.ReplaysBefore(14) && tx.BinRule().Keep > 0
}
