package command

import "bcm/fsm"

// pruneHandler creates and ends jobs of the kind [fsm.PruneJob].
type pruneHandler struct{ baseHandler }

func (pruneHandler) prepare(_ *fsm.Tx, c *CreateJob, j *fsm.Job) error {
	j.Exclusive = c.Exclusive
	return nil
}

func (pruneHandler) record(tx *fsm.Tx, j *fsm.Job, o *fsm.Outcome) {
	if j.Attempt > 0 {
		forgetPruned(tx, j.Repository)
		for _, volume := range withVolumes(tx, j.Repository) {
			if hasSucceeded(j) || !showsItsChanges(tx, volume) {
				markChanged(tx, volume.ID)
			}
			if hasSucceeded(j) {
				recordUnlistedPrune(tx, volume, j.Node)
			}
			if j.Exclusive && volume.FullAt != 0 { // it may have room again
				changeRepository(tx, volume.ID, func(r *fsm.Repository) { r.FullAt = 0 })
			}
		}
	}
	if o.Forgotten > 0 { // only further prunes free the space
		changeRepository(tx, j.Repository, func(r *fsm.Repository) { r.ForgottenAt = tx.At })
	}
	if j.Status == fsm.Succeeded && !j.Repair { // a prune that was held back has a warning, and is repeated
		changeRepository(tx, j.Repository, func(r *fsm.Repository) { r.PrunedAt = tx.At })
		dropRoutineRuns(tx, j)
	}
}

// showsItsChanges reports whether digests suffice to copy what a failed prune has left. Its primary may have died,
// so the other copies must stay complete to replace it. Volumes need the time, to be copied in the right order.
func showsItsChanges(tx *fsm.Tx, r *fsm.Repository) bool {
	return r.Parent == "" && len(r.Volumes) == 0 && tx.UnderstandLists(r.Storages...)
}
