package protection

import (
	"slices"
	"time"

	"bcm/api/stats"
	"bcm/fsm"
)

// BackupFailure describes the last backup of a task, which has failed.
type BackupFailure struct {
	// Name of the task
	Task string `json:"task"`

	// Id of the backup
	Backup string `json:"backup"`

	// End of the backup
	At time.Time `json:"at"`

	Error string `json:"error"`
}

// newestBackupAt returns the end of the newest good backup of any of the client's tasks. If they
// have none, its other backups count. It returns 0 if nothing can be restored.
func (p *Client) newestBackupAt(in Input) fsm.Time {
	var newest fsm.Time
	for i := range p.Tasks {
		newest = max(newest, p.Tasks[i].BackedUpAt())
	}

	if newest != 0 {
		return newest
	}

	var damaged []string // ids of snapshots
	if job := in.Last.Verified[p.Client.Repository]; job != nil {
		damaged = job.DamagedSnapshots
	}

	for b := range in.View.Backups.By("restorable", p.Client.ID) {
		hidden := in.Sees != nil && !in.Sees(b)
		if hidden || in.View.IsBackupLost(b) || slices.Contains(damaged, b.Snapshot) {
			continue
		}

		newest = max(newest, b.FinishedAt)
	}

	return newest
}

// lastFailure returns the most recent failure among the last backups of the client's tasks, or nil.
func (p *Client) lastFailure(last stats.Last) *BackupFailure {
	var newest *BackupFailure

	for _, t := range p.Tasks {
		b := last.Backups[t.Task.ID]
		if b == nil || b.Status != fsm.Failed || !t.Task.Enabled {
			continue
		}

		at := b.FinishedAt.Time()
		if newest == nil || at.After(newest.At) {
			newest = &BackupFailure{
				Task:   t.Task.Name,
				Backup: b.ID,
				At:     at,
				Error:  b.Error,
			}
		}
	}

	return newest
}
