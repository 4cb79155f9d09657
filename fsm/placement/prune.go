package placement

import (
	"time"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/dispatch"
	"bcm/fsm/grid"
	"bcm/fsm/order"
	"bcm/fsm/volumes"
)

// oldPruneMargin is the age of a running backup up to which the prunes of older programs keep its data.
const oldPruneMargin = 4 * time.Hour

// pruneWait returns why a job must wait so that prunes destroy nothing, also in the copies, or the zero
// value.
func pruneWait(v *fsm.View, j *catalog.Job, r *catalog.Repository) Wait {
	if j.Kind == catalog.ForgetJob {
		for other := range v.Jobs.By("lease", r.ID) {
			if other.Kind == catalog.PruneJob { // its order may say that the snapshot must exist
				return waitf("the repository is being pruned")
			}
		}
	}

	if j.Kind == catalog.CopyJob {
		return Wait{Text: volumes.WhyNoCopy(v.Tables, r, j)}
	}
	if j.Kind != catalog.PruneJob {
		return Wait{}
	}
	if why := volumes.WhyNoPrune(v.Tables, r); why != "" {
		return Wait{Text: why}
	}

	for n := range v.Nodes.By("role", grid.RoleBackupManager) {
		if n.Understands < order.KnownBackupsSince {
			return longBackupWait(v, r, n)
		}
	}

	return Wait{}
}

// longBackupWait returns a reason if a prune on an outdated node could delete the data of an
// unfinished backup.
func longBackupWait(v *fsm.View, r *catalog.Repository, outdated *grid.Node) Wait {
	for b := range dispatch.AttemptedBackups(v, r.ID) {
		if !b.Status.Ended() && v.At.Sub(b.CreatedAt) > oldPruneMargin {
			return waitf("backup %s has not ended, and a prune on %s could delete its data; "+
				"update that node, which runs version %s", b.ID, outdated.Name, outdated.Version)
		}
	}

	return Wait{}
}
