package backupapi

import (
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// Omission is something that a backup should have, but could not read.
type Omission struct {
	Path string `json:"path"`

	// Number of items at or below the path that are missing or lack attributes; absent if all of it is missing
	Entries int64 `json:"entries,omitempty"`

	// Whether a user has accepted it
	Accepted bool `json:"accepted"`
}

func showOmissions(b *fsm.Backup) (all []Omission) {
	for _, o := range b.Omissions {
		all = append(all, Omission(o))
	}

	return all
}

// acceptBackup confirms that a suspicious or incomplete result is expected.
func acceptBackup(c *rest.Call) (Backup, error) {
	id, index, err := rest.ChangeTarget(c, c.View.Backups, "backup", backupID)
	if err != nil {
		return Backup{}, err
	}
	return applyBackupCommand(c, &command.AcceptBackup{ID: id, IfIndex: index})
}
