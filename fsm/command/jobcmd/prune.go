package jobcmd

import (
	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/command/catalogcmd"
)

// pruneHandler creates and ends jobs of the kind [catalog.PruneJob].
type pruneHandler struct{ baseHandler }

func (pruneHandler) record(tx *fsm.Tx, j *catalog.Job, o *fsm.Outcome) {
	if j.Attempt > 0 {
		catalogcmd.MarkChanged(tx, j.Repository, hasSucceeded(j))
		catalogcmd.MarkVolumesChanged(tx, j.Repository, 0, hasSucceeded(j))
	}
	if o.Forgotten > 0 { // only further prunes free the space
		catalogcmd.ChangeRepository(tx, j.Repository, func(r *catalog.Repository) { r.ForgottenAt = tx.At })
	}
	if j.Status == fsm.Succeeded { // a prune that was held back has a warning, and is repeated
		catalogcmd.ChangeRepository(tx, j.Repository, func(r *catalog.Repository) { r.PrunedAt = tx.At })
	}
}
