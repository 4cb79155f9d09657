package jobcmd

import (
	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/command/catalogcmd"
)

// forgetHandler creates and ends jobs of the kind [catalog.ForgetJob].
type forgetHandler struct{ baseHandler }

func (forgetHandler) whyUncancellable(*catalog.Job) string {
	return "a deleted backup cannot be brought back"
}

func (forgetHandler) record(tx *fsm.Tx, j *catalog.Job, _ *fsm.Outcome) {
	if hasSucceeded(j) {
		catalogcmd.MarkChanged(tx, j.Repository, false)
	}
	if j.Status != fsm.Succeeded {
		return
	}

	old, ok := tx.Backups.Get(j.Backup)
	if ok && old.Status == fsm.Deleted {
		b := *old
		b.Snapshot = ""
		fsm.Put(tx, tx.Backups, &b)
	}

	catalogcmd.ChangeRepository(tx, j.Repository, func(r *catalog.Repository) { r.ForgottenAt = tx.At })
}
