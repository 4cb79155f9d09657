package health

import (
	"maps"

	"bcm/fsm"
	"bcm/fsm/table"
)

// drillResult is a drill with the start of its backup.
type drillResult struct {
	*fsm.Job
	backupStart table.Time
}

// checkHistory has the failed checks and the passed drills of a task since its first check, by job id.
type checkHistory map[string]drillResult

func (r *RecentResults) recordDrill(v *fsm.View, j *fsm.Job) {
	drilled := fsm.ValueOf(j.Checked)
	if b, ok := v.Backups.Get(j.Backup); ok {
		drilled = fsm.CheckedBackup{Task: b.Task, StartedAt: b.StartedAt}
	}

	t, ok := v.Tasks.Get(drilled.Task)
	if !ok || j.Kind != fsm.DrillJob || !j.Status.Ended() || j.Status == fsm.Cancelled {
		return
	}

	k := TaskResults{t.Client, t.ID}
	failedCheck := fsm.ValueOf(fsm.ValueOf(j.Report).Check).Result == fsm.CheckFailed
	switch before := r.last.Drills[k]; {
	case before != nil && before.FinishedAt > j.FinishedAt:
	case j.HasUnrunCheck():
		r.last.UnrunChecks[k] = j
	default:
		if drilled.StartedAt >= fsm.ValueOf(fsm.ValueOf(r.last.UnrunChecks[k]).Checked).StartedAt {
			delete(r.last.UnrunChecks, k)
		}
		if !failedCheck {
			r.last.Drills[k] = j
		}
	}

	if r.checks[k] == nil && j.Check != nil {
		r.checks[k] = checkHistory{}
	}
	if r.checks[k] != nil && (failedCheck || j.Status != fsm.Failed) {
		r.checks[k][j.ID] = drillResult{j, drilled.StartedAt}
	}
	if j.Status == fsm.Succeeded && j.Report.Proves() && HasValidSignature(v, j.Report) {
		r.last.DrillSucceeded[k] = max(r.last.DrillSucceeded[k], j.FinishedAt)
	}
}

// decidingDrills returns the drill that decides about the protection of each task.
func (r *RecentResults) decidingDrills(v *fsm.View) map[TaskResults]*fsm.Job {
	drills := maps.Clone(r.last.Drills)
	for k, history := range r.checks {
		maps.DeleteFunc(history, func(id string, _ drillResult) bool { return !v.Jobs.Has(id) })
		if t, ok := v.Tasks.Get(k.ID); !ok {
			delete(r.checks, k)
		} else if failure := history.openFailure(t, fsm.ValueOf(r.last.NewestGood[k.ID]).StartedAt); failure != nil {
			drills[k] = failure
		}
	}

	return drills
}

// openFailure returns the last failed check that no drill refutes, or nil. newest is the start of the newest
// backup that is left: a deleted one speaks for those after it, but not for those before it.
func (h checkHistory) openFailure(t *fsm.Task, newest table.Time) (last *fsm.Job) {
	isRefuted := func(failure drillResult) bool {
		for _, other := range h {
			if other.backupStart <= newest && other.refutes(failure, t) {
				return true
			}
		}
		return false
	}

	for _, d := range h {
		if d.Status == fsm.Failed && (last == nil || d.FinishedAt > last.FinishedAt) && !isRefuted(d) {
			last = d.Job
		}
	}
	return last
}

// refutes reports whether a drill shows that the cause of a failed check is gone. People search the older backups
// for a good dump, and that must turn the task neither green nor red.
func (d drillResult) refutes(failure drillResult, t *fsm.Task) bool {
	isLater := d.FinishedAt > failure.FinishedAt
	script := fsm.ValueOf(failure.Check).Script
	isSame := fsm.ValueOf(d.Check).Script == script

	switch {
	case d.Status == fsm.Failed || d.backupStart < failure.backupStart:
		return false
	case !isSame && t.Drill.Script == script: // the other script was only a trial
		return false
	case d.Backup == failure.Backup:
		return isLater && d.Check != nil
	}

	return isLater || isSame
}
