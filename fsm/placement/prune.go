package placement

import (
	"time"

	"bcm/fsm"
	"bcm/fsm/dispatch"
)

// oldPruneMargin is the age of a running backup up to which the prunes of older programs keep its data.
const oldPruneMargin = 4 * time.Hour

// pruneWait returns why a job must wait so that prunes destroy nothing, also in the copies, or the zero
// value.
func pruneWait(v *fsm.View, j *fsm.Job, r *fsm.Repository) Wait {
	if why := v.WhyExcluded(j); why != "" {
		return Wait{Text: why, InTurn: !j.Exclusive}
	}

	if j.Kind == fsm.ForgetJob {
		for other := range v.Jobs.By("lease", r.ID) {
			if other.Kind == fsm.PruneJob { // its order may say that the snapshot must exist
				return waitf("the repository is being pruned")
			}
		}

		for other := range v.Jobs.By("open", r.ID) { // meanwhile, this job collects further backups
			if other.Kind == fsm.ForgetJob && other.Status.Live() {
				return inTurn(waitf("other snapshots of the repository are being removed"))
			}
		}
	}

	if j.Kind == fsm.CopyJob {
		return Wait{Text: fsm.WhyNoCopy(v.Tables, r, j)}
	}
	if j.Kind != fsm.PruneJob {
		return Wait{}
	}
	if why := fsm.WhyNoPrune(v.Tables, r); why != "" {
		return Wait{Text: why}
	}

	for n := range v.Nodes.By("role", fsm.RoleBackupManager) {
		if n.Predates(9) {
			return longBackupWait(v, r, n)
		}
	}

	return Wait{}
}

// longBackupWait returns a reason if a prune on an outdated node could delete the data of an
// unfinished backup.
func longBackupWait(v *fsm.View, r *fsm.Repository, outdated *fsm.Node) Wait {
	for b := range dispatch.AttemptedBackups(v, r.ID) {
		if !b.Status.Ended() && v.At.Sub(b.CreatedAt) > oldPruneMargin {
			return waitf("backup %s has not ended, and a prune on %s could delete its data; "+
				"update that node, which runs version %s", b.ID, outdated.Name, outdated.Version)
		}
	}

	return Wait{}
}
