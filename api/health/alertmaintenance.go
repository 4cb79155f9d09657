package health

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// maintenanceFailuresBeforeAlert is the number of failed jobs of one kind in a row that raises an alert.
const maintenanceFailuresBeforeAlert = 2

// maintenanceKinds has the most important kind first. Copies, scrubs and drills have alerts of their own.
var maintenanceKinds = []struct {
	kind       fsm.JobKind
	name, harm string
}{
	{fsm.PruneJob, "prunes", "Deleted backups of %s free no space"},
	{fsm.ForgetJob, "removals of snapshots", "Deleted backups of %s free no space"},
	{fsm.VerifyJob, "verifications", "Damage to the backups of %s may go unnoticed"},
}

// checkFailingJobs reports each repository whose maintenance keeps failing.
func (a *collector) checkFailingJobs() {
	failed := make(map[string]bool)
	for j := range a.View.Jobs.By("status", string(fsm.Failed)) {
		failed[j.Repository] = true
	}

	for _, id := range slices.Sorted(maps.Keys(failed)) {
		r, ok := a.View.Repositories.Get(id)
		if ok && a.Sees(r) {
			a.checkFailingJobsOf(r)
		}
	}
}

func (a *collector) checkFailingJobsOf(r *fsm.Repository) {
	for _, m := range maintenanceKinds {
		failed := failuresInARow(a.View, r, m.kind)
		if len(failed) < maintenanceFailuresBeforeAlert {
			continue
		}

		last := failed[len(failed)-1]
		p := problem{
			kind:     alerttype.MaintenanceFailing,
			severity: warning,
			impact:   ImpactAtRisk,
			object:   model.ObjectOf(a.View.Repositories.Name(), r.ID, r.Name),
			since:    failed[0].FinishedAt,
			harm:     fmt.Sprintf(m.harm, joinNames(a.clientsOf(r))),
			cause:    withReason(fmt.Sprintf("The last %d %s failed", len(failed), m.name), last.Error),
			causes:   a.outagesOf(r.Primary()),
			nextStep: "Fix the cause. The grid then tries again by itself. See the last job",
			command:  "bcm job show " + last.ID,
		}

		if last.FoundDamage() {
			p.nextStep = "Repair the repository. The grid then tries again by itself"
			a.adviseRepair(&p, r)
		} else if last.Why() == fsm.CauseDiskFull || last.Why() == fsm.CauseQuota {
			a.adviseSpace(&p, r.Primary())
		}

		a.add(p)
		return
	}
}

// failuresInARow returns the jobs of a kind that have failed since the last success, the oldest first.
func failuresInARow(v *fsm.View, r *fsm.Repository, kind fsm.JobKind) (failed []*fsm.Job) {
	var succeeded table.Time
	if kind == fsm.ForgetJob {
		succeeded = r.PrunedAt // a prune removes these snapshots too
	}

	for j := range v.Jobs.By("repository", r.ID) {
		isPartial := j.Repair || j.Storage != "" || kind == fsm.VerifyJob && j.Backup != ""
		switch {
		case j.Kind != kind || isPartial || !j.Status.Ended() || j.Status == fsm.Cancelled:
		case j.Status == fsm.Failed && !j.IsFailedRead(): // a verification that finds damage has done its work
			failed = append(failed, j)
		default:
			succeeded = max(succeeded, j.FinishedAt)
		}
	}

	slices.SortFunc(failed, func(a, b *fsm.Job) int { return cmp.Compare(a.FinishedAt, b.FinishedAt) })
	repair := fsm.ValueOf(r.Repair)

	return slices.DeleteFunc(failed, func(j *fsm.Job) bool {
		isRepaired := j.FoundDamage() && repair.Intact && j.FinishedAt <= repair.EndedAt
		return j.FinishedAt <= succeeded || isRepaired
	})
}

// adviseSpace makes the view of a storage's space the next step of an alert.
func (a *collector) adviseSpace(p *problem, storage string) {
	name := model.NodeName(a.View, storage)
	p.nextStep = "Free or add space on " + name + ". The grid then tries again by itself. See what uses the space"
	p.command = "bcm storage space " + advice.Quote(name)
}
