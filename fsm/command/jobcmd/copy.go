package jobcmd

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/bucket"
	"bcm/fsm/catalog"
	"bcm/fsm/command/catalogcmd"
	"bcm/fsm/errcode"
	"bcm/fsm/usage"
	"bcm/fsm/volumes"
)

// copyHandler creates and ends jobs of the kind [catalog.CopyJob].
type copyHandler struct{ baseHandler }

func (copyHandler) copyFields(_ *fsm.Tx, c *CreateJob, j *catalog.Job) error {
	j.Trim, j.Repair = c.Trim, c.Repair
	return nil
}

func (copyHandler) prepare(tx *fsm.Tx, c *CreateJob, j *catalog.Job) error {
	if j.Storage == "" || j.Storage == j.RequestedNode {
		return errcode.InvalidField("storage", "name another storage from which to copy")
	}

	r, err := c.repositoryOf(tx, j)
	if err != nil {
		return err
	}
	fromOldCopy := tx.Version() >= catalog.LossSince && j.RequestedNode == r.Storages[0] && tx.HasDataOf(r, j.Storage)
	if !fromOldCopy && !slices.Contains(r.Storages, j.Storage) {
		return errcode.InvalidField("storage", "storage %s has no data of repository %s", c.Storage, r.Name)
	}
	if !slices.Contains([]catalog.Trim{catalog.TrimNone, catalog.TrimBounded, catalog.TrimAll}, j.Trim) {
		return errcode.InvalidField("trim", "%q is not a way to trim a copy", j.Trim)
	}
	if j.Trim != catalog.TrimNone && j.Repair {
		return errcode.InvalidField("trim", "%s is the first storage, to which backups are written; it only gets back "+
			"what it has lost, and is never trimmed, so leave out trim", tx.NodeName(j.RequestedNode))
	}
	if trimsTooEarly(tx, j) {
		return fsm.Errorf(fsm.Conflict, "the copy of the first volume may still need what a trim of %s would delete; "+
			"try again when the prune has ended and the first volume is copied", r.Name)
	}

	return nil
}

// trimsTooEarly reports whether a job would trim a further volume before the first volume is copied.
func trimsTooEarly(tx *fsm.Tx, j *catalog.Job) bool {
	r, ok := tx.Repositories.Get(j.Repository)

	return ok && j.Trim != catalog.TrimNone && tx.Version() >= volumes.OrderSince &&
		!volumes.MayTrim(tx.Tables, r, j.RequestedNode)
}

func (copyHandler) record(tx *fsm.Tx, j *catalog.Job, o *fsm.Outcome) {
	r, ok := tx.Repositories.Get(j.Repository)
	followsLoss := ok && tx.Version() >= catalog.LossSince
	toPrimary := followsLoss && len(r.Storages) > 0 && r.Storages[0] == j.RequestedNode

	recordCopy(tx, j, o.Copy, func(c *catalog.RepositoryCopy) bool {
		if j.Repair {
			return o.Copy.Lost == 0 // retry if blobs are still lost: another storage may have them
		}

		c.AsOf = j.AssignedAt
		if toPrimary {
			return true // it is not compared with its source
		}

		c.DifferingBlobs = o.Copy.Differing
		c.Extra = o.Copy.Extra
		catalogcmd.ChangeUsage(tx, c.Repository, c.Storage, func(u *usage.Copy) {
			u.RecordComparison(c.DifferingBlobs + c.Extra)
		})

		if c.RefillFrom == j.Storage {
			c.RefillFrom = ""
		}
		if j.Trim != catalog.TrimNone {
			c.TrimmedAt = j.AssignedAt
		}

		return c.Lost == 0 || !followsLoss // the source lacks them too, so the next attempt can wait
	})

	if toPrimary {
		recordFetch(tx, r, j)
	}

	catalogcmd.SeekLostData(tx, j.Repository)
}

// recordFetch records that the primary storage of a repository has tried to get data back.
func recordFetch(tx *fsm.Tx, r *catalog.Repository, j *catalog.Job) {
	fromComplete := tx.HasCompleteCopy(r, j.Storage)
	if j.Stats.Files > 0 && (j.Repair || !fromComplete) {
		catalogcmd.MarkChanged(tx, r.ID, false)
	}
	if j.Stats.Files > 0 && (j.Repair || !fromComplete && hasSucceeded(j)) {
		catalogcmd.RequestVerification(tx, r.ID)
	}
	if j.Repair {
		return
	}

	catalogcmd.ChangeUsage(tx, r.ID, j.Storage, func(u *usage.Copy) {
		u.AskedAt = tx.At
		if hasSucceeded(j) {
			u.FetchedAt = j.AssignedAt
		}
	})

	// Backups wait for a refill. They must not wait for ever for a copy that only may have something.
	isGuess := r.LostAt != 0 || tx.UsageOf(r.ID, j.Storage).Old
	catalogcmd.ChangeRepositoryCopy(tx, r.ID, j.RequestedNode, func(c *catalog.RepositoryCopy) {
		if c.RefillFrom == j.Storage && (hasSucceeded(j) || isGuess && !fromComplete) {
			c.RefillFrom = ""
		}
	})
}

// useCompleteSource makes a planned copy read the primary storage after all, if the copy that was to
// spare a bucket's downloads has fallen behind. The target would count as complete without being so.
func useCompleteSource(tx *fsm.Tx, j *catalog.Job) {
	class, _ := fsm.SplitAuthor(j.By)
	if j.Kind != catalog.CopyJob || class != "plan" || tx.Version() < bucket.Since {
		return
	}

	r, ok := tx.Repositories.Get(j.Repository)
	if ok && len(r.Storages) > 0 && j.RequestedNode != r.Storages[0] && !tx.HasCompleteCopy(r, j.Storage) {
		j.Storage = r.Storages[0]
	}
}

// repositoryOf returns the repository of a job that runs on a storage, which must have data
// of it.
func (c *CreateJob) repositoryOf(tx *fsm.Tx, j *catalog.Job) (*catalog.Repository, error) {
	r, _ := tx.Repositories.Get(j.Repository)
	if !slices.Contains(r.Storages, j.RequestedNode) {
		return nil, errcode.InvalidField("node", "storage %s has no data of repository %s", c.Node, r.Name)
	}
	return r, nil
}

// recordCopy records what a job on a storage has reported about its data. succeeded records a
// success, and returns false when the job has to be tried again nevertheless.
func recordCopy(tx *fsm.Tx, j *catalog.Job, report *fsm.CopyReport, succeeded func(c *catalog.RepositoryCopy) bool) {
	r, ok := tx.Repositories.Get(j.Repository)
	if ok && slices.Contains(r.Storages, j.RequestedNode) {
		catalogcmd.ChangeRepositoryCopy(tx, j.Repository, j.RequestedNode, func(c *catalog.RepositoryCopy) {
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

	isOld := tx.Version() >= catalog.LossSince && tx.UsageOf(j.Repository, j.Storage).Old
	if report != nil && report.Refused > 0 && !isOld {
		catalogcmd.ChangeRepositoryCopy(tx, j.Repository, j.Storage, func(c *catalog.RepositoryCopy) {
			c.Suspect = true
		})
	}
}
