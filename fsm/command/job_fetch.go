package command

import (
	"cmp"

	"bcm/fsm"
)

// This file records the copy jobs with which a primary storage gets data back.

func recordHeal(tx *fsm.Tx, j *fsm.Job, report *fsm.CopyReport) {
	// If blobs are still lost, the job is repeated: another storage may have them.
	recordCopy(tx, j, report, func(*fsm.RepositoryCopy) bool { return report.Lost == 0 })
	if !tx.CopiesToPrimary(j) {
		return
	}

	forgetPruned(tx, tx.WholeRepository(j.Repository))
	if j.Stats.Files > 0 {
		markChanged(tx, j.Repository)
		requestVerification(tx, j.Repository)
	}
}

func recordMerge(tx *fsm.Tx, j *fsm.Job, report *fsm.CopyReport) {
	recordCopy(tx, j, report, func(*fsm.RepositoryCopy) bool { return true }) // it may have copied nothing
	if tx.CopiesToPrimary(j) {
		recordFetchedBlobs(tx, j)
		recordOldCopyMerge(tx, j, report)
		recordMergedSource(tx, j)
	}
}

func recordUndelete(tx *fsm.Tx, j *fsm.Job, report *fsm.CopyReport) {
	recordFullFetch(tx, j, report)
	recordFetchedBlobs(tx, j)
}

func recordRefill(tx *fsm.Tx, j *fsm.Job, report *fsm.CopyReport) {
	recordFullFetch(tx, j, report)

	// Backups wait for a refill. They must not wait for ever for a copy that only may have something.
	source := sourceCopy(tx, j)
	isGuess := (source.Volume.LostAt != 0 || source.Usage.Old) && !source.IsComplete()

	recordFetchedBlobs(tx, j)
	recordMergedSource(tx, j)
	changeUsage(tx, j.Repository, j.Storage, func(u *fsm.CopyUsage) {
		u.AskedAt = tx.At
		if hasSucceeded(j) {
			u.FetchedAt = j.AssignedAt
		}
	})

	changeRepositoryCopy(tx, j.Repository, j.RequestedNode, func(c *fsm.RepositoryCopy) {
		if c.RefillFrom == j.Storage && (hasSucceeded(j) || isGuess) {
			c.RefillFrom = ""
		}
	})
}

// sourceCopy returns the copy that a job reads. Its repository must exist.
func sourceCopy(tx *fsm.Tx, j *fsm.Job) fsm.Replica {
	r, _ := tx.Repositories.Get(j.Repository)
	return tx.CopyOn(r, j.Storage)
}

// recordFullFetch records the report of a primary, which is not compared with its source.
func recordFullFetch(tx *fsm.Tx, j *fsm.Job, report *fsm.CopyReport) {
	recordCopy(tx, j, report, func(c *fsm.RepositoryCopy) bool {
		c.AsOf = j.AssignedAt
		return true
	})
}

// recordFetchedBlobs has the fetched blobs copied and verified, if they may be new to the other copies.
func recordFetchedBlobs(tx *fsm.Tx, j *fsm.Job) {
	forgetPruned(tx, tx.WholeRepository(j.Repository))

	source := sourceCopy(tx, j)
	mayBeNew := source.IsUnmerged() || !source.IsComplete() || j.Deleted
	if j.Stats.Files == 0 || !mayBeNew {
		return
	}

	markChanged(tx, j.Repository)
	if hasSucceeded(j) {
		requestVerification(tx, j.Repository)
	}
}

// recordMergedSource records whether the primary now has all backups of the job's source.
func recordMergedSource(tx *fsm.Tx, j *fsm.Job) {
	switch source := sourceCopy(tx, j); {
	case hasSucceeded(j):
		if source.Usage.Ahead && !source.Usage.Old && j.Stats.Files > 0 { // its update needs no pause
			changeRepositoryCopy(tx, j.Repository, j.Storage, func(c *fsm.RepositoryCopy) { c.Failures = 0 })
		}

		markMerged(tx, j.Repository, j.Storage, j.Fence.Epoch)
	case source.IsUnmerged():
		changeUsage(tx, j.Repository, j.Storage, func(u *fsm.CopyUsage) {
			u.MergeError = cmp.Or(j.Error, string(j.Status))
		})
	}
}
