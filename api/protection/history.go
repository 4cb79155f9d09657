package protection

import (
	"time"

	"bcm/fsm/catalog"
)

// maxClockSkew is how far a backup may lie in the future before its age counts as unknown.
const maxClockSkew = 5 * time.Minute

// history has the newest backups of a task that meet more and more conditions. Each may be nil.
type history struct {
	future     *catalog.Backup // dated in the future, and therefore none of the others
	stored     *catalog.Backup // not deleted
	restorable *catalog.Backup // also neither lost nor damaged
	Newest     *catalog.Backup // also not suspicious: the newest good backup
	proved     *catalog.Backup // also proved
}

// historyOf reads the older backups of a task only if the newest one fails a condition.
func (e *evaluator) historyOf(t *catalog.Task) (h history) {
	if b := e.Last.NewestGood[t.ID]; b != nil {
		e.consider(&h, b)
	}
	if h.proved != nil {
		return h
	}

	for b := range e.View.Backups.By("good", t.ID) {
		e.consider(&h, b)
	}

	return h
}

func (e *evaluator) consider(h *history, b *catalog.Backup) {
	keep := func(newest **catalog.Backup) {
		if *newest == nil || b.FinishedAt > (*newest).FinishedAt {
			*newest = b
		}
	}

	if b.FinishedAt > e.now.Add(maxClockSkew) {
		if e.isRestorable(b) {
			keep(&h.future)
		}
		return
	}

	keep(&h.stored)
	if !e.isRestorable(b) {
		return
	}

	keep(&h.restorable)
	if b.Anomaly != "" {
		return
	}

	keep(&h.Newest)
	if e.View.IsProved(b) || !e.needsProof {
		keep(&h.proved)
	}
}

func (e *evaluator) isRestorable(b *catalog.Backup) bool {
	return e.damage.Backups[b.ID] == nil && !e.View.IsBackupLost(b)
}
