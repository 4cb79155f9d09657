package backupapi

import (
	"time"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// Screening says what has become of the files of an earlier backup.
type Screening struct {
	// Id of that backup; empty if there is none
	Reference string `json:"reference"`

	// Number of its files that look encrypted now
	EncryptedFiles int64 `json:"encrypted_files"`

	// Some of these files
	Examples []EncryptedFile `json:"examples"`

	// Folders that have lost files
	Shrunken []ShrunkenFolder `json:"shrunken"`

	// Whether a user has rejected this backup or an earlier one
	Rejected bool `json:"rejected"`
}

// EncryptedFile is a file that looks encrypted.
type EncryptedFile struct {
	// Its path on the client
	Path string `json:"path"`

	// Its name now
	Successor string `json:"successor"`
}

// ShrunkenFolder is a folder that has lost files.
type ShrunkenFolder struct {
	// Its path on the client
	Path string `json:"path"`

	// Number of its files in the earlier backup
	Files int64 `json:"files"`

	// Number of files that it has now, or that were moved elsewhere
	Left int64 `json:"left"`
}

// GoodBackup is the last backup from before a suspicion.
type GoodBackup struct {
	ID string `json:"id"`

	// Start of the backup
	StartedAt time.Time `json:"started_at"`
}

func showScreening(s *fsm.Screening) *Screening {
	if s == nil {
		return nil
	}

	out := &Screening{Reference: s.Reference, EncryptedFiles: s.EncryptedFiles, Rejected: s.IsRejected}
	for _, f := range s.Examples {
		out.Examples = append(out.Examples, EncryptedFile(f))
	}
	for _, f := range s.Shrunken {
		out.Shrunken = append(out.Shrunken, ShrunkenFolder{f.Path, f.Files, f.Left})
	}

	out.Examples, out.Shrunken = model.List(out.Examples), model.List(out.Shrunken)
	return out
}

func showGoodBackup(v *fsm.View, b *fsm.Backup) *GoodBackup {
	if b.Anomaly == "" || !b.IsStored() || b.Task == "" {
		return nil
	}

	good := v.ReferenceOf(b)
	if good == nil {
		return nil
	}

	return &GoodBackup{good.ID, good.StartedAt.Time()}
}

var byEncrypted = boolFilter("encrypted",
	"Only the newest backups of the tasks whose files look encrypted or were rejected, or only the others",
	func(v *fsm.View, b *fsm.Backup) bool {
		return b.IsUnderAttack() && v.AttackedBackup(b.Task) == b
	})

func rejectBackup(c *rest.Call) (Backup, error) {
	id, index, err := rest.ChangeTarget(c, c.View.Backups, "backup", backupID)
	if err != nil {
		return Backup{}, err
	}

	return applyBackupCommand(c, &command.RejectBackup{ID: id, IfIndex: index})
}

// checkNotSuspicious refuses a suspicious backup that a request has named only by its task.
func checkNotSuspicious(c *rest.Call, b *fsm.Backup) error {
	if b.Anomaly == "" || !c.NamesBackupByTask() || !c.Sees(b) {
		return nil
	}

	choice := "give its ID to use it anyway"
	good := c.View.ReferenceOf(b)
	if good != nil && c.Sees(good) {
		choice = "give the ID of the last good backup, " + good.ID + " from " + good.StartedAt.String() + ", or its own"
	}

	return fsm.Errorf(fsm.Conflict, "the newest backup, %s, is suspicious: %s; %s", b.ID, b.Anomaly, choice)
}
