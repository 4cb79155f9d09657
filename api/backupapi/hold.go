package backupapi

import (
	"time"

	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// Hold protects a backup from deletion until a given time.
type Hold struct {
	Until  time.Time `json:"until"`
	Reason string    `json:"reason"`

	// User who placed the hold
	By string `json:"by"`
}

// BackupChange changes the protection of a backup. Absent fields stay as they are.
type BackupChange struct {
	// A pinned backup never expires and cannot be deleted
	Pinned *bool `json:"pinned,omitempty"`

	// Protects the backup from expiry and deletion until a given time; an empty object removes the
	// hold
	Hold *HoldChange `json:"hold,omitempty"`
}

// HoldChange places a hold on a backup, or removes it if both fields are absent.
type HoldChange struct {
	Until  *time.Time `json:"until,omitempty"`
	Reason string     `json:"reason,omitempty"`
}

func showHold(h *fsm.Hold) *Hold {
	if h == nil {
		return nil
	}

	return &Hold{
		Until:  h.Until.Time(),
		Reason: h.Reason,
		By:     h.By,
	}
}

func protectBackup(c *rest.Call, in *BackupChange) (Backup, error) {
	id, index, err := rest.ChangeTarget(c, c.View.Backups, "backup", backupID)
	if err != nil {
		return Backup{}, err
	}

	cmd := &command.ProtectBackup{
		ID:      id,
		IfIndex: index,
		Pinned:  in.Pinned,
	}

	if h := in.Hold; h != nil {
		cmd.Hold = &fsm.Hold{Reason: h.Reason}
		switch {
		case h.Until != nil:
			cmd.Hold.Until = table.At(*h.Until)
		case h.Reason != "":
			return Backup{}, rest.Invalid("hold.until", "is required: the time when the hold ends")
		}
	}

	changed, err := applyBackupCommand(c, cmd)
	if err != nil {
		return Backup{}, err
	}

	b, ok := c.View.Backups.Get(id)
	protects := fsm.ValueOf(in.Pinned) || fsm.ValueOf(cmd.Hold).Until != 0
	if protects {
		noteSuspicion(c, id)
	}
	if ok && protects && c.View.Integrity(b) == fsm.BackupGivenUp {
		c.Notice("backup " + id + " was given up, so a prune may delete what is left of it, even now; " +
			"if its data is back, run bcm storage repository repair first")
	}

	return changed, nil
}
