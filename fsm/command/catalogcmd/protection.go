package catalogcmd

import (
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/audit"
	"bcm/fsm/catalog"
	"bcm/fsm/errcode"
)

// ProtectBackup changes the protection of a backup. Less protection needs the right to
// delete backups.
type ProtectBackup struct {
	ID      string        `cbor:"id"`
	IfIndex uint64        `cbor:"if_index,omitempty"`
	Pinned  fsm.Opt[bool] `cbor:"pinned,omitempty"`
	Hold    *catalog.Hold `cbor:"hold,omitempty"` // the zero value removes the hold; By is ignored
}

// Apply implements [fsm.Command].
func (c *ProtectBackup) Apply(tx *fsm.Tx) (string, error) {
	return changeBackup(tx, c.ID, func(b *catalog.Backup) error {
		if err := fsm.CheckUnchanged(&b.Meta, c.IfIndex); err != nil {
			return err
		}
		if !b.IsGood() {
			return fsm.Errorf(fsm.Conflict, "backup %s is %s: there is nothing stored to protect", b.ID, b.Status)
		}

		after, err := c.protectionAfter(tx, b.Protection)
		if err != nil {
			return err
		}

		by := tx.AuthorUser()
		if by != nil && after.IsWeaker(&b.Protection, tx.SureTime()) {
			if err := tx.Access(by).Need(access.BackupsDelete, "backup "+b.ID); err != nil {
				return err
			}
		}

		b.Protection = after
		tx.Detail = after.ProtectionReason(tx.At)
		return nil
	})
}

// DestructiveReason returns a reason when the backup would be less protected than before.
func (c *ProtectBackup) DestructiveReason(tx *fsm.Tx) string {
	b, ok := tx.Backups.Get(c.ID)
	if !ok {
		return ""
	}

	after, err := c.protectionAfter(tx, b.Protection)
	if err == nil && after.IsWeaker(&b.Protection, tx.SureTime()) {
		return "it gives up the protection of backup " + b.ID
	}

	return ""
}

// protectionAfter returns the protection as it is after the change.
func (c *ProtectBackup) protectionAfter(tx *fsm.Tx, p catalog.Protection) (catalog.Protection, error) {
	fsm.SetIfGiven(&p.Pinned, c.Pinned)
	switch {
	case c.Hold == nil:
	case *c.Hold == catalog.Hold{}:
		p.Hold = nil
	case c.Hold.Until <= tx.At:
		return p, errcode.InvalidField("hold.until", "must lie in the future")
	case c.Hold.Reason == "" || len(c.Hold.Reason) > audit.MaxDetail/2:
		return p, errcode.InvalidField("hold.reason", "say why in 1 to %d bytes", audit.MaxDetail/2)
	default:
		p.Hold = &catalog.Hold{
			Until:  c.Hold.Until,
			Reason: c.Hold.Reason,
			By:     tx.By,
		}
	}

	return p, nil
}
