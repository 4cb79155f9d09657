package command

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// recordUnlistedPrune lets the copies of a volume follow a node's deletions without lists, if they have to.
// Otherwise it forgets the last such deletion, once all copies have followed it.
func recordUnlistedPrune(tx *fsm.Tx, volume *fsm.Repository, node string) {
	if volume.Primary() == "" {
		return
	}

	changeRepositoryCopy(tx, volume.ID, volume.Primary(), func(c *fsm.RepositoryCopy) {
		if !tx.UnderstandLists(node) || !tx.UnderstandLists(volume.Storages...) {
			c.PrunedAt = tx.At
		} else if !slices.ContainsFunc(tx.Copies(volume), fsm.Replica.MissesUnlistedPrune) {
			c.PrunedAt = 0
		}
	})
}

// recordTrim records how far a copy has followed such deletions.
func recordTrim(tx *fsm.Tx, c *fsm.RepositoryCopy, j *fsm.Job, report *fsm.CopyReport) {
	if j.Trim != fsm.TrimNone {
		c.TrimmedAt = j.AssignedAt
	}

	// A trim that keeps blobs only because they are too young has no warning.
	refused := j.Trim != fsm.TrimNone && j.Status == fsm.Warning && report.Trimmed == 0
	c.Untrimmed = min(c.Untrimmed, uniqueBlobs(report))
	if refused && !tx.ReplaysBefore(11) {
		c.Untrimmed = uniqueBlobs(report)
	}
}

// uniqueBlobs returns how many blobs only the target of a job has, and no list names.
func uniqueBlobs(report *fsm.CopyReport) int64 {
	if report.Result == 0 { // an older storage
		return report.Extra
	}

	return report.Unique
}

// newestCopy is the choice of [refillSource] in older logs.
func newestCopy(t *fsm.Tables, r *fsm.Repository, except string) (best *fsm.RepositoryCopy) {
	for _, id := range r.Storages {
		replica, ok := t.RepositoryCopies.Get(fsm.RepositoryCopyID(r.ID, id))
		if ok && id != except && replica.AsOf != 0 && (best == nil || replica.AsOf > best.AsOf) {
			best = replica
		}
	}

	if best == nil {
		return nil
	}

	if disk := t.DiskInsteadOf(r, best.Storage); disk != "" {
		best, _ = t.RepositoryCopies.Get(fsm.RepositoryCopyID(r.ID, disk))
	}

	return best
}

// recordLossInCopy is like [recordLoss], but keeps the times in the row of the primary.
func recordLossInCopy(tx *fsm.Tx, r *fsm.Repository, c *fsm.RepositoryCopy, from table.Time) {
	if c.LostTo == 0 || from < c.LostFrom {
		c.LostFrom = from
	}

	c.LostTo = c.ChangedAt
	recordLoss(tx, r, 0, 0)
}

// keepLostTime keeps the times of a loss when the row of a copy is dropped.
func keepLostTime(tx *fsm.Tx, c *fsm.RepositoryCopy) {
	if c.LostTo != 0 && !tx.ReplaysBefore(9) {
		changeRepository(tx, c.Repository, func(r *fsm.Repository) { r.AddLostTime(c.LostFrom, c.LostTo) })
	}
}

func endLossInCopies(tx *fsm.Tx, r *fsm.Repository) {
	for _, c := range slices.Collect(tx.RepositoryCopies.By("repository", r.ID)) {
		if c.LostTo != 0 {
			changeRepositoryCopy(tx, r.ID, c.Storage, func(c *fsm.RepositoryCopy) {
				c.LostFrom, c.LostTo = 0, 0
			})
		}
	}
}
