package fsm

import (
	"slices"

	"bcm/fsm/table"
)

// MaxDamagedSnapshots is how many damaged snapshots of a verification are kept.
const MaxDamagedSnapshots = 1000

// ReadsBackups reports whether a job is a verification, or restores a backup as the storages have it now.
func (j *Job) ReadsBackups() bool {
	return j.Kind == VerifyJob || j.Kind == RestoreJob && j.Backup != "" && j.AsOf == 0
}

// IsFailedRead reports whether a job that reads backups has found damage.
func (j *Job) IsFailedRead() bool {
	return j.ReadsBackups() && (len(j.DamagedSnapshots) > 0 || j.FoundDamage())
}

// Rereads reports whether a job has tried to read what an earlier one could not. A sample may miss the damage,
// so it is enough only after a repair.
func (j *Job) Rereads(failed *Job, repaired bool) bool {
	switch {
	case !j.ReadsBackups() || j.FinishedAt < failed.FinishedAt:
		return false
	case j.Kind == VerifyJob:
		return j.Percent == 100 || repaired || failed.Kind == VerifyJob && failed.Percent == 0
	}

	all := j.Restore.IsWhole()
	same := failed.Kind == RestoreJob && j.Restore.Path == failed.Restore.Path &&
		slices.Equal(j.Restore.Only, failed.Restore.Only)
	noFewer := len(j.Restore.Exclude) == 0 || slices.Equal(j.Restore.Exclude, failed.Restore.Exclude)
	keptUnread := j.Stats.Skipped > 0 ||
		slices.ContainsFunc(j.Changes, func(c Change) bool { return c.Kind == SameFile })

	return (all || same) && noFewer && !j.Restore.DryRun && !keptUnread
}

// HasRepaired reports whether a job has fetched lost blobs from another copy.
func (j *Job) HasRepaired() bool { return j.Kind == CopyJob && j.Repair && j.Status == Succeeded }

// hasFailedRead reports whether a job has found damage in a backup, and no later one has read the same data.
func (t *Tables) hasFailedRead(b *Backup) bool {
	failed := t.lastFailedRead(b)
	if failed == nil {
		return false
	}

	var passed []*Job
	var firstRepair table.Time
	for j := range t.Jobs.By("repository", b.Repository) {
		switch {
		case j.FinishedAt < failed.FinishedAt:
		case j.HasRepaired() && (firstRepair == 0 || j.FinishedAt < firstRepair):
			firstRepair = j.FinishedAt
		case j.hasPassed(b):
			passed = append(passed, j)
		}
	}

	return !slices.ContainsFunc(passed, func(j *Job) bool {
		return j.Rereads(failed, firstRepair != 0 && firstRepair <= j.FinishedAt)
	})
}

// lastFailedRead ignores jobs that were told to read a secondary copy, which may lack what the primary has.
func (t *Tables) lastFailedRead(b *Backup) (last *Job) {
	for j := range t.Jobs.By("failed read", b.Repository) {
		r, ok := t.Repositories.Get(b.Repository)
		if !ok || j.Storage != "" && j.Storage != r.Primary() || last != nil && j.FinishedAt < last.FinishedAt {
			continue
		}
		if j.Backup == b.ID || slices.Contains(j.DamagedSnapshots, b.Snapshot) {
			last = j
		}
	}

	return last
}

// hasPassed reports whether a job has found no damage in a backup. A verification that names all damaged snapshots
// has checked the others too.
func (j *Job) hasPassed(b *Backup) bool {
	named := len(j.DamagedSnapshots)
	namesAll := (named > 0 || j.Answered) && named < MaxDamagedSnapshots
	namesOthers := j.FoundDamage() && namesAll && !slices.Contains(j.DamagedSnapshots, b.Snapshot)

	return (j.Backup == "" || j.Backup == b.ID) && (j.Status == Succeeded || namesOthers)
}

// DrillResults returns when a drill of a backup last succeeded, and a later one that has failed, or nil. Only the
// task's present check can refute a failed check.
func (t *Tables) DrillResults(b *Backup) (passed table.Time, failed *Job) {
	var checkPassed table.Time
	for j := range t.Jobs.By("backup", b.ID) {
		switch {
		case j.Kind != DrillJob || j.HasUnrunCheck():
		case j.Status == Succeeded && j.Report.Proves():
			passed = max(passed, j.FinishedAt)
			task, _ := t.Tasks.Get(b.Task)
			if j.Check != nil && j.Check.Script == ValueOf(task).Drill.Script {
				checkPassed = max(checkPassed, j.FinishedAt)
			}
		case j.Status == Failed && (failed == nil || j.FinishedAt > failed.FinishedAt):
			failed = j
		}
	}

	if failed != nil && (failed.FinishedAt > passed || failed.Check != nil && failed.FinishedAt > checkPassed) {
		return passed, failed
	}
	return passed, nil
}
