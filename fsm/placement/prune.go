package placement

import "bcm/fsm"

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

	return Wait{Text: fsm.WhyNoPrune(v.Tables, r)}
}
