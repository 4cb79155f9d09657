package health

import (
	"maps"
	"slices"
	"strings"
	"time"

	"bcm/api/backend"
	"bcm/fsm"
	"bcm/fsm/table"
)

func foundDamage(j *fsm.Job) bool { return len(j.DamagedSnapshots) > 0 || j.FoundDamage() }

// recordRead remembers the last full verification of each repository, and the restores and
// verifications of single backups that have found damage. A finding stays until a later job has read
// the same data; a job that fails for another reason says nothing.
func (r *RecentResults) recordRead(j *fsm.Job) {
	if j.Kind == fsm.CopyJob && j.Repair && j.Status == fsm.Succeeded {
		r.repairedAt[j.Repository] = j.FinishedAt
	}

	reads := j.Kind == fsm.VerifyJob || j.Kind == fsm.RestoreJob && j.Backup != "" && j.AsOf == 0
	if !reads || j.Status != fsm.Succeeded && !foundDamage(j) {
		return
	}

	maps.DeleteFunc(r.last.FailedReads, func(_ string, failed *fsm.Job) bool { return r.refutes(j, failed) })

	before := r.last.Verified[j.Repository]
	switch {
	case j.Backup != "":
		if foundDamage(j) {
			r.last.FailedReads[j.Backup] = j
		}
	case before == nil || !foundDamage(before) || foundDamage(j) || r.refutes(j, before):
		r.last.Verified[j.Repository] = j
	}
}

// refutes reports whether a job has read what an earlier one could not. A sample may miss the damage,
// so it is enough only after a repair.
func (r *RecentResults) refutes(j, failed *fsm.Job) bool {
	covers := j.Repository == failed.Repository && (j.Backup == "" || j.Backup == failed.Backup)
	if !covers || j.Status != fsm.Succeeded || j.FinishedAt < failed.FinishedAt {
		return false
	}

	if j.Kind == fsm.VerifyJob {
		readNoFiles := failed.Kind == fsm.VerifyJob && failed.Percent == 0
		return j.Percent == 100 || readNoFiles || r.repairedAt[j.Repository] > failed.FinishedAt
	}

	all := strings.Trim(j.Restore.Path, "/") == "" && len(j.Restore.Only) == 0
	same := failed.Kind == fsm.RestoreJob && j.Restore.Path == failed.Restore.Path &&
		slices.Equal(j.Restore.Only, failed.Restore.Only)

	return (all || same) && !j.Restore.DryRun && j.Stats.Skipped == 0
}

// Damage has the jobs that have found damage which still exists, as far as the grid knows.
type Damage struct {
	Backups      map[string]*fsm.Job // by the id of a damaged backup
	Repositories map[string]*fsm.Job // by the id of a repository with such backups, or that can't be opened
}

// Damage returns the damage that restores and verifications have found. Deleted backups don't count.
func (l *LastResults) Damage(v *fsm.View) Damage {
	d := Damage{make(map[string]*fsm.Job), make(map[string]*fsm.Job)}
	add := func(b *fsm.Backup, j *fsm.Job) {
		if b.IsGood() && !b.GivenUp {
			d.Backups[b.ID], d.Repositories[b.Repository] = j, j
		}
	}

	for id, j := range l.FailedReads {
		if b, ok := v.Backups.Get(id); ok {
			add(b, j)
		}
	}

	for repository, j := range l.Verified {
		if len(j.DamagedSnapshots) == 0 && j.FoundDamage() && !isRightlyEmpty(v, j) {
			d.Repositories[repository] = j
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
	return []fsm.NodeStatus{fsm.Offline, fsm.Degraded, fsm.Joining, fsm.Left, fsm.Online}
}

// RunStatuses returns all statuses of backups and jobs, most severe first.
func RunStatuses() []fsm.Status {
	return []fsm.Status{fsm.Failed, fsm.Interrupted, fsm.Warning, fsm.Running, fsm.Assigned, fsm.Queued,
		fsm.Cancelled, fsm.Succeeded, fsm.Deleted}
}
