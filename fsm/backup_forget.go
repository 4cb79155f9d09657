package fsm

import (
	"fmt"
	"time"

	"bcm/fsm/table"
)

// DeleteBackup deletes a backup. Its row stays for some time with the status deleted, and a
// job removes its snapshot from the repository. When that job has failed, deleting the
// backup again creates another one.
type DeleteBackup struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
	Job     string `cbor:"job"` // id of the job that removes the snapshot
}

func (c *DeleteBackup) apply(tx *Tx) (string, error) {
	return tx.changeBackup(c.ID, func(b *Backup) error {
		if err := checkUnchanged(&b.Meta, c.IfIndex); err != nil {
			return err
		}
		if b.Status == Deleted && b.Snapshot == "" {
			return Errorf(Conflict, "backup %s is deleted already", b.ID)
		}
		if !b.Status.Ended() {
			return Errorf(Conflict, "backup %s is %s; cancel it first", b.ID, b.Status)
		}
		if why := b.protected(tx.At); why != "" {
			return Errorf(Conflict, "backup %s is %s: it cannot be deleted", b.ID, why)
		}
		for j := range tx.Jobs.By("backup", b.ID) {
			if !j.Status.Ended() {
				return Errorf(Conflict, "backup %s is in use by %s %s", b.ID, j.Kind, j.ID)
			}
		}
		if tx.Version() >= 2 && b.Status != Deleted {
			b.Was = b.Status
		}
		b.Status = Deleted
		if b.Snapshot == "" {
			return nil
		}
		if err := checkNewID(tx.Jobs, "job", c.Job); err != nil {
			return err
		}
		put(tx, tx.Jobs, &Job{Meta: Meta{ID: c.Job}, Run: Run{Status: Queued}, Kind: ForgetJob, Backup: b.ID, Repository: b.Repository})
		return nil
	})
}

// soloDeletionInterval is how long after a user has deleted a backup the next deletion needs
// approval. It applies to all users together, because one person can have many accounts.
const soloDeletionInterval = 10 * time.Minute

// destroys lets a person delete a single backup without approval, but not several within a
// short time, and not the last good one of a task.
func (c *DeleteBackup) destroys(tx *Tx) string {
	b, ok := tx.Backups.Get(c.ID)
	if !ok || !b.good() {
		return ""
	}
	if b.Task != "" && tx.Backups.Count("good", b.Task) == 1 {
		return fmt.Sprintf("it deletes the last good backup of its task, %s", b.ID)
	}
	for _, e := range tx.Events.Walk(table.ChangedIndex, true, nil) {
		if tx.At.Sub(e.CreatedAt) >= soloDeletionInterval {
			break
		}
		if e.Action == "backup.delete" && e.Result == "" && tx.countsAsAuthor(e.By) {
			return fmt.Sprintf("it deletes backup %s within %v of another", b.ID, soloDeletionInterval)
		}
	}
	return ""
}

// countsAsAuthor reports whether the deletions of an author count towards the limit of the current one.
func (tx *Tx) countsAsAuthor(by string) bool {
	class, _ := splitBy(by)

	return by == tx.By || class == "user" && tx.Version() >= effectsSince
}

// Jobs of this kind remove the snapshot of a deleted backup from its repository.
const (
	ForgetJob   JobKind   = "forget"
	ForgetOrder OrderKind = "forget"
)

// ForgetPayload describes the jobs that remove snapshots, which have no fields of their own.
type ForgetPayload struct{ noPayload }

func (*ForgetPayload) rule() jobRule {
	return jobRule{kind: ForgetJob, role: RoleBackupManager, single: true, may: []Permission{MayRead, MayWrite}}
}

func (*ForgetPayload) uncancellable(*Job) string { return "a deleted backup cannot be brought back" }

func (*ForgetPayload) record(tx *Tx, j *Job, _ *Outcome) {
	if j.good() {
		tx.markChanged(j.Repository, false)
	}
	if j.Status != Succeeded {
		return
	}
	if old, ok := tx.Backups.Get(j.Backup); ok && old.Status == Deleted {
		b := *old
		b.Snapshot = ""
		put(tx, tx.Backups, &b)
	}
	tx.changeRepository(j.Repository, func(r *Repository) { r.ForgottenAt = tx.At })
}

// keepDeleted is how long the rows of deleted backups and of ended jobs are kept.
const keepDeleted = 90 * 24 * time.Hour

// dropOldRuns drops the rows of backups that were deleted and of jobs that ended long ago,
// a few at a time.
func (tx *Tx) dropOldRuns() {
	var backups, jobs []string
	for _, b := range tx.Backups.Walk("gone", false, nil) {
		if len(backups) == 4 || b.UpdatedAt.Add(keepDeleted) > tx.At {
			break
		}
		backups = append(backups, b.ID)
	}
	for _, j := range tx.Jobs.Walk("ended", false, nil) {
		if len(jobs) == 4 || j.FinishedAt.Add(keepDeleted) > tx.At {
			break
		}
		jobs = append(jobs, j.ID)
	}
	for _, j := range tx.Jobs.Walk("reported", false, nil) {
		if len(jobs) == 8 || j.FinishedAt.Add(keepReports) > tx.At {
			break
		}
		jobs = append(jobs, j.ID)
	}
	for _, id := range backups {
		drop(tx, tx.Backups, id)
		drop(tx, tx.Warnings, id)
		drop(tx, tx.WarningLists, id)
	}
	for _, id := range jobs {
		drop(tx, tx.Jobs, id)
		drop(tx, tx.Warnings, id)
		drop(tx, tx.WarningLists, id)
	}
}
