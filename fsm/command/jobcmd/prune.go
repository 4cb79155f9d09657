package jobcmd

import (
	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/command/catalogcmd"
)

// pruneHandler creates and ends jobs of the kind [catalog.PruneJob].
type pruneHandler struct{ baseHandler }

func (pruneHandler) record(tx *fsm.Tx, j *catalog.Job, _ *fsm.Outcome) {
	if j.Attempt > 0 {
		catalogcmd.MarkChanged(tx, j.Repository, hasSucceeded(j))
		catalogcmd.MarkVolumesChanged(tx, j.Repository, 0, hasSucceeded(j))
	}
	if j.Status == fsm.Succeeded {
		catalogcmd.ChangeRepository(tx, j.Repository, func(r *catalog.Repository) { r.PrunedAt = tx.At })
	}
}
