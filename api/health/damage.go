package health

import (
	"maps"
	"time"

	"bcm/api/backend"
	"bcm/fsm"
	"bcm/fsm/table"
)

// recordRead remembers the last full verification of each repository, and the restores and
// verifications of single backups that have found damage. A finding stays until a later job has read
// the same data; a job that fails for another reason says nothing.
func (r *RecentResults) recordRead(j *fsm.Job) {
	if j.HasRepaired() {
		r.repairedAt[j.Repository] = j.FinishedAt
	}

	if !j.ReadsBackups() || j.Status != fsm.Succeeded && !j.IsFailedRead() {
		return
	}

	maps.DeleteFunc(r.last.FailedReads, func(_ string, failed *fsm.Job) bool { return r.refutes(j, failed) })

	before := r.last.Verified[j.Repository]
	switch {
	case j.Backup != "":
		if j.IsFailedRead() {
			r.last.FailedReads[j.Backup] = j
		}
	case before == nil || !before.IsFailedRead() || j.IsFailedRead() || r.refutes(j, before):
		r.last.Verified[j.Repository] = j
	}
}

// refutes reports whether a job has read all that an earlier one could not.
func (r *RecentResults) refutes(j, failed *fsm.Job) bool {
	covers := j.Repository == failed.Repository && (j.Backup == "" || j.Backup == failed.Backup)

	return covers && j.Status == fsm.Succeeded && j.Rereads(failed, r.repairedAt[j.Repository] > failed.FinishedAt)
}

// Damage returns, by the id of a repository, a job that could not open it or read a backup from one of its copies.
// Backups that were deleted or given up don't count.
func (l *LastResults) Damage(v *fsm.View) map[string]*fsm.Job {
	d := make(map[string]*fsm.Job)
	add := func(b *fsm.Backup, j *fsm.Job) {
		if b.IsStored() && v.Integrity(b) != fsm.BackupGivenUp {
			d[b.Repository] = j
		}
	}

	for id, j := range l.FailedReads {
		if b, ok := v.Backups.Get(id); ok {
			add(b, j)
		}
	}

	for repository, j := range l.Verified {
		if len(j.DamagedSnapshots) == 0 && j.FoundDamage() && !isRightlyEmpty(v, j) {
			d[repository] = j
		}
		for _, b := range DamagedBackups(v, j) {
			add(b, j)
		}
	}

	return d
}

// isRightlyEmpty reports whether a verification has found no data in a repository that had no backups
// yet, such as one whose first backup has stored only the key file.
func isRightlyEmpty(v *fsm.View, j *fsm.Job) bool {
	for b := range v.BackupsIn(j.Repository) {
		if b.FinishedAt <= j.FinishedAt {
			return false
		}
	}

	return j.Why() == fsm.CauseNoRepository
}

// UnknownStatus is shown instead of online or degraded while there is no leader. It is never stored.
const UnknownStatus fsm.NodeStatus = "unknown"

// AsKnown returns a node as far as a manager knows it. Only a leader notices that a node is gone, so
// without one, a node that was online may be dead.
func AsKnown(n *fsm.Node, l backend.Leadership, now time.Time) *fsm.Node {
	if l.Leader != "" || !n.Up() {
		return n
	}

	shown := *n
	shown.Status, shown.Reason = UnknownStatus, "it was "+string(n.Status)+" when the managers last had a leader"
	if l.LastContact > 0 {
		shown.LastSeen = table.At(now.Add(-l.LastContact))
	}

	return &shown
}

// NodeStatuses returns all statuses of nodes, most severe first.
func NodeStatuses() []fsm.NodeStatus {
	return []fsm.NodeStatus{fsm.Offline, fsm.Degraded, fsm.Joining, fsm.Left, fsm.Disabled, fsm.Online}
}

// RunStatuses returns all statuses of backups and jobs, most severe first.
func RunStatuses() []fsm.Status {
	return []fsm.Status{fsm.Failed, fsm.Interrupted, fsm.Warning, fsm.Running, fsm.Assigned, fsm.Queued,
		fsm.Cancelled, fsm.Succeeded, fsm.Deleted}
}
