package stats

import (
	"maps"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/catalog"
)

func foundDamage(j *catalog.Job) bool { return len(j.DamagedSnapshots) > 0 || j.FoundDamage() }

// recordRead remembers the last full verification of each repository, and the restores and
// verifications of single backups that have found damage. A finding stays until a later job has read
// the same data; a job that fails for another reason says nothing.
func (r *Results) recordRead(j *catalog.Job) {
	if j.Repair && j.Status == fsm.Succeeded {
		r.repairedAt[j.Repository] = j.FinishedAt
	}

	reads := j.Kind == catalog.VerifyJob || j.Kind == catalog.RestoreJob && j.Backup != "" && j.AsOf == 0
	if !reads || j.Status != fsm.Succeeded && !foundDamage(j) {
		return
	}

	maps.DeleteFunc(r.last.FailedReads, func(_ string, failed *catalog.Job) bool { return r.refutes(j, failed) })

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
func (r *Results) refutes(j, failed *catalog.Job) bool {
	covers := j.Repository == failed.Repository && (j.Backup == "" || j.Backup == failed.Backup)
	if !covers || j.Status != fsm.Succeeded || j.FinishedAt < failed.FinishedAt {
		return false
	}

	if j.Kind == catalog.VerifyJob {
		readNoFiles := failed.Kind == catalog.VerifyJob && failed.Percent == 0
		return j.Percent == 100 || readNoFiles || r.repairedAt[j.Repository] > failed.FinishedAt
	}

	all := strings.Trim(j.Restore.Path, "/") == "" && len(j.Restore.Only) == 0
	same := failed.Kind == catalog.RestoreJob && j.Restore.Path == failed.Restore.Path &&
		slices.Equal(j.Restore.Only, failed.Restore.Only)

	return (all || same) && !j.Restore.DryRun && j.Stats.Skipped == 0
}

// Damage has the jobs that have found damage which still exists, as far as the grid knows.
type Damage struct {
	Backups      map[string]*catalog.Job // by the id of a damaged backup
	Repositories map[string]*catalog.Job // by the id of a repository with such backups, or that can't be opened
}

// Damage returns the damage that restores and verifications have found. Deleted backups don't count.
func (l *Last) Damage(v *fsm.View) Damage {
	d := Damage{make(map[string]*catalog.Job), make(map[string]*catalog.Job)}
	add := func(b *catalog.Backup, j *catalog.Job) {
		if b.IsGood() {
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

// isRightlyEmpty reports whether a verification has found no data in a repository without backups, such as
// one whose first backup has stored only the key file.
func isRightlyEmpty(v *fsm.View, j *catalog.Job) bool {
	for range v.BackupsIn(j.Repository) {
		return false
	}

	return strings.Contains(j.Error, "no repository in the namespace")
}
