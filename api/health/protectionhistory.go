package health

import (
	"cmp"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// maxClockSkew is how far a backup may lie in the future before its age counts as unknown.
const maxClockSkew = 5 * time.Minute

// history has the newest backups of a task that meet more and more conditions. Each may be nil.
type history struct {
	future     *fsm.Backup // dated in the future, and therefore none of the others
	stored     *fsm.Backup // not deleted
	restorable *fsm.Backup // also usable; see [fsm.Condition]
	Newest     *fsm.Backup // also not suspicious: the newest good backup
	proved     *fsm.Backup // also proved
}

// historyOf reads the older backups of a task only if the newest one fails a condition.
func (e *evaluator) historyOf(t *fsm.Task) (h history) {
	if b := e.Last.NewestGood[t.ID]; b != nil {
		e.consider(&h, b)
	}
	if h.proved != nil {
		return h
	}

	for b := range e.View.Backups.By("good", t.ID) {
		e.consider(&h, b)
	}

	return h
}

func (e *evaluator) consider(h *history, b *fsm.Backup) {
	keep := func(newest **fsm.Backup) {
		if *newest == nil || cmp.Or(b.TakenAt, b.FinishedAt) > cmp.Or((*newest).TakenAt, (*newest).FinishedAt) {
			*newest = b
		}
	}

	condition := e.View.Condition(b)
	if b.FinishedAt > e.now.Add(maxClockSkew) {
		if condition.Usable {
			keep(&h.future)
		}
		return
	}

	keep(&h.stored)
	if !condition.Usable {
		return
	}

	keep(&h.restorable)
	if b.Anomaly != "" {
		return
	}

	keep(&h.Newest)
	if condition.Integrity == fsm.BackupIntact {
		keep(&h.proved)
	}
}

// BackupFailure describes the last backup of a task, which has failed.
type BackupFailure struct {
	// Name of the task
	Task string `json:"task"`

	// Id of the backup; empty for a task of a SEP sesam server
	Backup string `json:"backup"`

	// End of the backup
	At time.Time `json:"at"`

	Error string `json:"error"`
}

// newestBackupAt returns the end of the newest good backup of any of the client's tasks. If they
// have none, its other backups count. It returns 0 if nothing can be restored.
func (p *JudgedClient) newestBackupAt(in ProtectionInput) table.Time {
	var newest table.Time
	for i := range p.Tasks {
		newest = max(newest, p.Tasks[i].BackedUpAt())
	}

	if newest != 0 || p.Remote != nil {
		return newest
	}

	for b := range in.View.Backups.By("restorable", p.Client.ID) {
		hidden := in.Sees != nil && !in.Sees(b)
		if hidden || !in.View.Condition(b).Usable {
			continue
		}

		newest = max(newest, cmp.Or(b.TakenAt, b.FinishedAt))
	}

	return newest
}

// LastFailure returns the most recent failure among the last backups of the client's tasks, or nil.
func (p *JudgedClient) LastFailure(last LastResults) *BackupFailure {
	var newest *BackupFailure

	for i := range p.Tasks {
		f := p.Tasks[i].lastFailure(last)
		if f != nil && (newest == nil || f.At.After(newest.At)) {
			newest = f
		}
	}

	return newest
}

func (t *JudgedTask) lastFailure(last LastResults) *BackupFailure {
	if f := t.failure; f != nil {
		return &BackupFailure{
			Task:  t.Name,
			At:    cmp.Or(f.At, t.Remote.UpdatedAt).Time(),
			Error: cmp.Or(f.Message, "the server gives no reason"),
		}
	}

	b := last.Backups[t.ID]
	if b == nil || b.Status != fsm.Failed || !t.Task.Enabled {
		return nil
	}

	return &BackupFailure{
		Task:   t.Name,
		Backup: b.ID,
		At:     b.FinishedAt.Time(),
		Error:  b.Error,
	}
}
