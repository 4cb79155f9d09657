package command

import (
	"slices"

	"bcm/fsm"
)

// maxForgotten is the most backups whose snapshots one job removes.
const maxForgotten = 1000

// queueForget lets a job remove the snapshot of a deleted backup: one that still waits, or a new one with the id.
func queueForget(tx *fsm.Tx, b *fsm.Backup, job string) error {
	if err := fsm.CheckNewID(tx.Jobs, "job", job); err != nil {
		return err
	}

	j := fsm.Job{
		ID:         job,
		Run:        fsm.Run{Status: fsm.Queued},
		Kind:       fsm.ForgetJob,
		Backup:     b.ID,
		Repository: b.Repository,
	}
	if waiting := waitingForget(tx, b.Repository); waiting != nil {
		j = *waiting
		j.MoreBackups = append(slices.Clip(j.MoreBackups), b.ID)
	}

	fsm.Put(tx, tx.Jobs, &j)
	return nil
}

// waitingForget returns a job that can take a further backup, or nil. Older programs would only remove the first.
func waitingForget(tx *fsm.Tx, repository string) *fsm.Job {
	for n := range tx.Nodes.By("role", fsm.RoleBackupManager) {
		if n.Predates(15) {
			return nil
		}
	}

	for j := range tx.Jobs.By("open", repository) {
		hasRoom := !tx.ReplaysBefore(15) && len(j.MoreBackups)+1 < maxForgotten
		if j.Kind == fsm.ForgetJob && j.Attempt == 0 && hasRoom {
			return j
		}
	}

	return nil
}

// forgetHandler creates and ends jobs of the kind [fsm.ForgetJob].
type forgetHandler struct{ baseHandler }

func (forgetHandler) whyUncancellable(*fsm.Job) string {
	return "a deleted backup cannot be brought back"
}

func (forgetHandler) record(tx *fsm.Tx, j *fsm.Job, _ *fsm.Outcome) {
	if hasSucceeded(j) {
		markChanged(tx, j.Repository)
	}
	if j.Status == fsm.Failed && !tx.ReplaysBefore(15) { // makes a prune due, which removes the snapshot
		changeRepository(tx, j.Repository, func(r *fsm.Repository) { r.ForgottenAt = tx.At })
	}
	if j.Status != fsm.Succeeded {
		return
	}

	for _, id := range append([]string{j.Backup}, j.MoreBackups...) {
		old, ok := tx.Backups.Get(id)
		if ok && old.Status == fsm.Deleted {
			b := *old
			b.Snapshot = ""
			fsm.Put(tx, tx.Backups, &b)
		}
	}

	changeRepository(tx, j.Repository, func(r *fsm.Repository) { r.ForgottenAt = tx.At })
}
