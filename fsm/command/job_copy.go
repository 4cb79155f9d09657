package command

import (
	"slices"

	"bcm/fsm"
)

// copyHandler creates and ends jobs of the kind [fsm.CopyJob].
type copyHandler struct{ baseHandler }

func (copyHandler) copyFields(_ *fsm.Tx, c *CreateJob, j *fsm.Job) error {
	j.Trim, j.Repair = c.Trim, c.Repair
	j.Merge, j.Deleted = c.Merge, c.Deleted
	j.IsTurn = c.IsTurn

	return nil
}

func (copyHandler) prepare(tx *fsm.Tx, c *CreateJob, j *fsm.Job) error {
	if j.Storage == "" || j.Storage == j.RequestedNode && !j.Deleted {
		return fsm.InvalidField("storage", "name another storage from which to copy")
	}

	if j.IsTurn {
		return prepareTurnJob(tx, j)
	}

	r, err := c.repositoryOf(tx, j)
	if err != nil {
		return err
	}

	fromOldCopy := tx.CopiesToPrimary(j) && tx.HasDataOf(r, j.Storage)
	if !fromOldCopy && !slices.Contains(r.Storages, j.Storage) {
		return fsm.InvalidField("storage", "storage %s has no data of repository %s", c.Storage, r.Ref())
	}
	if !slices.Contains([]fsm.Trim{fsm.TrimNone, fsm.TrimBounded, fsm.TrimAll}, j.Trim) {
		return fsm.InvalidField("trim", "%q is not a way to trim a copy", j.Trim)
	}
	if j.Trim != fsm.TrimNone && j.Repair {
		return fsm.InvalidField("trim", "%s is the primary storage; it only gets back "+
			"what it has lost, and is never trimmed, so leave out trim", tx.NodeName(j.RequestedNode))
	}
	if copiesHalfRefilled(tx, r, j) {
		return fsm.Errorf(fsm.Conflict, "%s is still getting the data of %s back, so a copy of it would lack backups; "+
			"try again when it has finished", tx.NodeName(j.Storage), r.Ref())
	}
	if trimsTooEarly(tx, j) {
		return fsm.Errorf(fsm.Conflict, "the copy of the first volume may still need what a trim of %s would delete; "+
			"try again when the prune has ended and the first volume is copied", r.Ref())
	}

	return nil
}

// copiesHalfRefilled reports whether a job would update a copy from a primary that lacks its data.
func copiesHalfRefilled(tx *fsm.Tx, r *fsm.Repository, j *fsm.Job) bool {
	isUpdate := j.Storage == r.Primary() && j.RequestedNode != r.Primary()
	return isUpdate && tx.RefillFrom(r, r.Primary()) != "" && !tx.ReplaysBefore(16)
}

// trimsTooEarly reports whether a job would trim a further volume before the first volume is copied.
func trimsTooEarly(tx *fsm.Tx, j *fsm.Job) bool {
	r, ok := tx.Repositories.Get(j.Repository)

	return ok && j.Trim != fsm.TrimNone && !tx.ReplaysBefore(9) &&
		!fsm.MayTrim(tx.Tables, r, j.RequestedNode)
}

func (copyHandler) record(tx *fsm.Tx, j *fsm.Job, o *fsm.Outcome) {
	if j.IsTurn {
		recordTurnJob(tx, j, o)
		return
	}

	j.Answered = o.AllTried && !tx.ReplaysBefore(16)

	countForRepair(tx, j)
	recordEmptying(tx, j, o.Copy)

	switch tx.PurposeOf(j) {
	case fsm.CopyToUpdate:
		recordCopy(tx, j, o.Copy, func(c *fsm.RepositoryCopy) bool { return recordUpdate(tx, c, j, o.Copy) })
	case fsm.CopyToHeal:
		recordHeal(tx, j, o.Copy)
	case fsm.CopyToMerge:
		recordMerge(tx, j, o.Copy)
	case fsm.CopyToRefill:
		recordRefill(tx, j, o.Copy)
	case fsm.CopyToUndelete:
		recordUndelete(tx, j, o.Copy)
	}

	recordLackOfRoom(tx, j, o.Copy)
	seekLostData(tx, j.Repository)
}

// recordEmptying records that a full copy has no backup any more, if a forced trim may have deleted needed packs
// without fetching their successors.
func recordEmptying(tx *fsm.Tx, j *fsm.Job, report *fsm.CopyReport) {
	r, ok := tx.Repositories.Get(j.Repository)
	mayHaveDeleted := j.Attempt > 1 || j.Attempt == 1 && (report == nil || report.Trimmed > 0)
	if !ok || j.Trim != fsm.TrimAll || hasSucceeded(j) || !mayHaveDeleted {
		return
	}

	c := tx.CopyOn(r, j.RequestedNode)
	if (c.Full || fsm.ValueOf(report).Full) && c.MayDeleteNeedless() {
		changeRepositoryCopy(tx, r.ID, c.Storage, func(c *fsm.RepositoryCopy) { c.AsOf = 0 })
		changeUsage(tx, r.ID, c.Storage, func(u *fsm.CopyUsage) { u.HeldUntil = 0 })
	}
}

// recordLackOfRoom records whether a copy is full. The pruned blobs of a secondary one then need a verification
// although its update has failed. A primary that has no room to get its data back is replaced.
func recordLackOfRoom(tx *fsm.Tx, j *fsm.Job, report *fsm.CopyReport) {
	r, ok := tx.Repositories.Get(j.Repository)
	if !ok || report == nil || !slices.Contains(r.Storages, j.RequestedNode) {
		return
	}

	seeksLostData := j.Repair || j.Deleted
	isRefilling := tx.PrimaryCopy(r).RefillFrom != ""
	getsDataBack := seeksLostData || j.Merge || isRefilling
	mayBeReplaced := getsDataBack && !tx.ReplaysBefore(16)
	if j.RequestedNode == r.Primary() && !mayBeReplaced {
		return
	}

	// A primary that has found nothing to fetch may still lack the room for its lost data.
	neededNoRoom := j.RequestedNode == r.Primary() && report.Lost > 0 && j.Stats.Files == 0
	if !report.Full && (neededNoRoom || !tx.CopyOn(r, j.RequestedNode).Full) {
		return
	}

	changeRepositoryCopy(tx, r.ID, j.RequestedNode, func(c *fsm.RepositoryCopy) {
		c.Full = report.Full
		if c.Full && c.Pruned != report.Pruned {
			c.Pruned, c.Verification = report.Pruned, ""
		}
	})
}

// recordUpdate records the successful update of a secondary copy. It returns false if a pause should follow.
func recordUpdate(tx *fsm.Tx, c *fsm.RepositoryCopy, j *fsm.Job, report *fsm.CopyReport) bool {
	r, _ := tx.Repositories.Get(j.Repository)
	c.DifferingBlobs, c.Extra = report.Differing, report.Extra
	changeUsage(tx, r.ID, c.Storage, func(u *fsm.CopyUsage) {
		u.RecordComparison(report.Differing + uniqueBlobs(report))
		u.Ahead, u.Contents = u.Ahead || report.Ahead, report.Result
		if report.Result != 0 && report.Bytes > u.Bytes { // the storage's next report may come after a move has ended
			u.Blobs, u.Bytes = report.Blobs, report.Bytes
		}
	})

	if report.Ahead {
		return false
	}

	class, _ := fsm.SplitAuthor(j.By)
	source := tx.CopyOn(r, j.Storage)
	if source.IsComplete() || class == "plan" || tx.ReplaysBefore(14) {
		c.AsOf = j.AssignedAt
	}
	if uniqueBlobs(report) == 0 && source.IsComplete() && !source.IsUnmerged() {
		markMerged(tx, r.ID, c.Storage, j.Fence.Epoch)
	}
	hasAllArrived := report.Blobs > 0 && j.Stats.Files >= report.Blobs
	if hasAllArrived && tx.AwaitsFormat(17) { // it doesn't show what the medium has stored
		recordFullRead(tx, c, j)
	}
	if c.RefillFrom == j.Storage {
		c.RefillFrom = ""
	}

	recordComparison(tx, c, source, j, report.Comparison)
	recordTrim(tx, c, j, report)

	// After other losses, the next attempt can wait: the source lacks the blobs too.
	updated := tx.CopyOn(r, c.Storage)
	updated.RepositoryCopy = c

	return c.Lost == 0 || tx.ReplaysBefore(9) || updated.OnlySharesLoss()
}

func recordComparison(tx *fsm.Tx, c *fsm.RepositoryCopy, source fsm.Replica, j *fsm.Job, found fsm.Comparison) {
	if found.Pruned != c.Pruned {
		c.Verification = ""
	}

	c.Comparison = found
	if found.Result != 0 && source.Usage.ReportIndex < j.Fence.Index { // the listing is newer than the last report
		changeUsage(tx, c.Repository, j.Storage, func(u *fsm.CopyUsage) { u.Contents = found.Source })
	}
}

// markMerged records that a copy had no backups to fetch at some time in a recovery epoch.
func markMerged(tx *fsm.Tx, repository, storage string, epoch uint64) {
	u := tx.UsageOf(repository, storage)
	if u.Ahead || u.MergedEpoch < epoch && !tx.ReplaysBefore(12) {
		changeUsage(tx, repository, storage, func(u *fsm.CopyUsage) {
			u.MergedEpoch, u.MergeError = max(u.MergedEpoch, epoch), ""
			u.Ahead = false
		})
	}
}

// useCompleteSource makes a planned copy read the primary storage after all, if the copy that was to
// spare a bucket's downloads has fallen behind. The target would count as complete without being so.
func useCompleteSource(tx *fsm.Tx, j *fsm.Job) {
	class, _ := fsm.SplitAuthor(j.By)
	if j.Kind != fsm.CopyJob || class != "plan" || tx.ReplaysBefore(8) {
		return
	}

	r, ok := tx.Repositories.Get(j.Repository)
	if ok && len(r.Storages) > 0 && j.RequestedNode != r.Primary() && !tx.HasCompleteCopy(r, j.Storage) {
		j.Storage = r.Primary()
	}
}

// repositoryOf returns the repository of a job that runs on a storage, which must have data
// of it.
func (c *CreateJob) repositoryOf(tx *fsm.Tx, j *fsm.Job) (*fsm.Repository, error) {
	r, _ := tx.Repositories.Get(j.Repository)
	if tx.CopyOn(r, j.RequestedNode).IsRemovable() {
		return nil, fsm.InvalidField("node", "storage %s is a removable disk, which is updated by itself; "+
			"to begin that now, unmount the disk and mount it again", c.Node)
	}
	if !slices.Contains(r.Storages, j.RequestedNode) {
		return nil, fsm.InvalidField("node", "storage %s has no data of repository %s", c.Node, r.Ref())
	}

	return r, nil
}

// recordCopy records what a job on a storage has reported about its data. succeeded records a
// success, and returns false when the job has to be tried again nevertheless.
func recordCopy(tx *fsm.Tx, j *fsm.Job, report *fsm.CopyReport, succeeded func(c *fsm.RepositoryCopy) bool) {
	r, ok := tx.Repositories.Get(j.Repository)
	if ok && slices.Contains(r.Storages, j.RequestedNode) {
		changeRepositoryCopy(tx, j.Repository, j.RequestedNode, func(c *fsm.RepositoryCopy) {
			c.TriedAt, c.Error = tx.At, ""
			if report != nil {
				c.Blobs = report.Blobs
				c.Bytes = report.Bytes
				c.Lost = report.Lost
			}

			switch {
			case !hasSucceeded(j) || report == nil:
				c.Failures, c.Error = c.Failures+1, j.Error
			case succeeded(c):
				c.Failures = 0
			default:
				c.Failures++
			}
		})
	}

	isOld := !tx.ReplaysBefore(9) && tx.UsageOf(j.Repository, j.Storage).Old
	if report != nil && report.Refused > 0 && !isOld {
		changeRepositoryCopy(tx, j.Repository, j.Storage, func(c *fsm.RepositoryCopy) {
			c.Suspect = true
		})
	}
}
