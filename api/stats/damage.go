package stats

import (
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/catalog"
)

// damageErrors are the words with which agents of all versions report missing or damaged data.
var damageErrors = []string{
	"repository damaged", "no repository in the namespace", "wrong repository password", "not found: snapshot",
}

// SawDamage reports whether a run has failed because stored data is missing or damaged.
func SawDamage(r *fsm.Run) bool {
	return r.Status == fsm.Failed &&
		slices.ContainsFunc(damageErrors, func(words string) bool { return strings.Contains(r.Error, words) })
}

func foundDamage(j *catalog.Job) bool { return len(j.DamagedSnapshots) > 0 || SawDamage(&j.Run) }

// recordRead remembers a restore or verification of one backup that has found damage, until a later
// one has read the same data.
func (r *Results) recordRead(j *catalog.Job) {
	reads := j.Kind == catalog.VerifyJob || j.Kind == catalog.RestoreJob && j.AsOf == 0
	before := r.last.FailedReads[j.Backup]
	if !reads || j.Backup == "" || before != nil && before.FinishedAt > j.FinishedAt {
		return
	}

	switch {
	case foundDamage(j):
		r.last.FailedReads[j.Backup] = j
	case before != nil && j.Status == fsm.Succeeded && hasReadAsMuch(j, before):
		delete(r.last.FailedReads, j.Backup)
	}
}

// hasReadAsMuch reports whether a successful job has read what another one could not.
func hasReadAsMuch(j, failed *catalog.Job) bool {
	if j.Kind == catalog.VerifyJob {
		return true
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

// Damage returns the damage that restores and verifications have found. It ends when the backup is
// deleted, or when a later verification passes.
func (l *Last) Damage(v *fsm.View) Damage {
	d := Damage{make(map[string]*catalog.Job), make(map[string]*catalog.Job)}
	add := func(b *catalog.Backup, j *catalog.Job) {
		r, ok := v.Repositories.Get(b.Repository)
		if ok && b.IsGood() && max(b.ProvedAt, r.VerifiedAt) <= j.FinishedAt {
			d.Backups[b.ID], d.Repositories[r.ID] = j, j
		}
	}

	for id, j := range l.FailedReads {
		if b, ok := v.Backups.Get(id); ok {
			add(b, j)
		}
	}

	for repository, j := range l.Verified {
		if len(j.DamagedSnapshots) == 0 && SawDamage(&j.Run) {
			d.Repositories[repository] = j
		}
		for _, b := range DamagedBackups(v, j) {
			add(b, j)
		}
	}

	return d
}
