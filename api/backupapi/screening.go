package backupapi

import (
	"cmp"
	"context"
	"slices"
	"time"

	"bcm/api/backend"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// Screening says what has become of the files of earlier backups.
type Screening struct {
	// Number of their files that look encrypted, and have not come back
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

// GoodBackup is a backup with files that a suspicious one has lost.
type GoodBackup struct {
	ID string `json:"id"`

	// Start of the backup
	StartedAt time.Time `json:"started_at"`
}

func showScreening(s *fsm.Screening) *Screening {
	if s == nil {
		return nil
	}

	out := &Screening{EncryptedFiles: s.Encrypted().Files, Rejected: s.IsRejected}
	for _, f := range s.Examples {
		out.Examples = append(out.Examples, EncryptedFile(f))
	}
	for _, f := range s.Shrunken {
		out.Shrunken = append(out.Shrunken, ShrunkenFolder{f.Path, f.Files, f.Left})
	}

	out.Examples, out.Shrunken = model.List(out.Examples), model.List(out.Shrunken)
	return out
}

// RecoveryStep is one restore that brings files back after an attack.
type RecoveryStep struct {
	// Id of the backup to restore
	Backup string `json:"backup"`

	// Start of that backup
	StartedAt time.Time `json:"started_at"`

	// For the field of this name in the restore; absent if the backup is restored as a whole
	EncryptedIn string `json:"encrypted_in,omitempty"`

	// Steps with the same queue may concern the same files, also if they belong to different tasks. Run them one after
	// the other, the newest backup first
	Queue string `json:"queue"`
}

func showGoodBackups(v *fsm.View, b *fsm.Backup, out *Backup) {
	if b.Anomaly == "" || !b.IsStored() || b.Task == "" {
		return
	}

	if good := v.GoodBackupBefore(b); good != nil {
		out.GoodBackup = &GoodBackup{good.ID, good.StartedAt.Time()}
	}
	if !b.IsUnderAttack() {
		return
	}

	for _, from := range v.RecoverySources(b) {
		out.Recovery = append(out.Recovery, RecoveryStep{
			Backup:      from.ID,
			StartedAt:   from.StartedAt.Time(),
			EncryptedIn: from.EncryptedIn,
			Queue:       queueOf(v, b),
		})
	}
}

// queueOf returns the client of a backup if another of its tasks has some of the same files, or else its task.
func queueOf(v *fsm.View, b *fsm.Backup) string {
	for other := range v.Tasks.By("client", b.Client) {
		if other.ID != b.Task && slices.ContainsFunc(v.SourceOf(b).Paths, other.Source.Overlaps) {
			return b.Client
		}
	}

	return b.Task
}

// witnessOf returns the id for [fsm.Restore.EncryptedIn].
func witnessOf(c *rest.Call, b *fsm.Backup, in *model.RestoreInput) (string, error) {
	witness, ok := c.View.Backups.Get(in.EncryptedIn)
	selectsOtherwise := in.Path != "" || len(in.Paths) > 0 || in.Exact || in.Readers != nil

	switch {
	case in.EncryptedIn == "":
		return "", nil
	case !ok || !c.Sees(witness) || !witness.IsStored() || witness.Task != b.Task:
		return "", rest.Invalid("encrypted_in", "must be the id of a stored backup of the same task")
	case !in.Origin || selectsOtherwise:
		return "", rest.Invalid("encrypted_in", "needs origin, and can't be combined with paths, exact or readers")
	}

	return witness.ID, nil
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
	good := c.View.GoodBackupBefore(b)
	if good != nil && c.Sees(good) {
		choice = "give the ID of the last good backup, " + good.ID + " from " + good.StartedAt.String() + ", or its own"
	}

	return fsm.Errorf(fsm.Conflict, "backup %s is suspicious: %s. In place of its task, %s", b.ID, b.Anomaly, choice)
}

// unlessSuspicious adds [checkNotSuspicious] to a download.
func unlessSuspicious(send func(*rest.Call) error) func(*rest.Call) error {
	return func(c *rest.Call) error {
		if b, ok := c.View.Backups.Get(c.PathParam("backup")); ok {
			if err := checkNotSuspicious(c, b); err != nil {
				return err
			}
		}

		return send(c)
	}
}

// encryptedFilesOf visits the files of all waves of a backup, each once.
func encryptedFilesOf(
	ctx context.Context, c *rest.Call, b *fsm.Backup, at string, visit func(backend.FileChange),
) error {
	isVisited := map[string]bool{}
	visitOnce := func(change backend.FileChange) {
		if key := cmp.Or(change.OriginalPath, change.Path); !isVisited[key] {
			isVisited[key] = true
			visit(change)
		}
	}

	for _, w := range b.Screening.Waves {
		good, errGood := accessByID(c, w.Good)
		witness, errWitness := accessByID(c, cmp.Or(w.Witness, b.ID))
		if err := cmp.Or(errGood, errWitness); err != nil {
			return err
		}
		if err := c.Files.FindEncrypted(ctx, good, witness, at, visitOnce); err != nil {
			return err
		}
	}

	return nil
}

// accessByID is like [storedBackup] for a backup that the path doesn't name.
func accessByID(c *rest.Call, id string) (backend.Stored, error) {
	b, err := rest.Find(c.View.Backups, "backup", id)
	if err == nil {
		err = c.MustSeeRow(b)
	}
	if err != nil {
		return backend.Stored{}, err
	}

	return repositoryAccess(c, b)
}
