package command

import (
	"cmp"

	"bcm/internal/advice"

	"bcm/fsm"
	"bcm/fsm/table"
)

// scrubHandler creates and ends jobs of the kind [fsm.ScrubJob].
type scrubHandler struct{ baseHandler }

func (scrubHandler) copyFields(tx *fsm.Tx, c *CreateJob, j *fsm.Job) error {
	if c.GiveUp && c.Kind != fsm.ScrubJob && !isGivingUp(tx, c.Repository) {
		return fsm.InvalidField("give_up", "a %s cannot give up lost data; use a scrub", c.Kind)
	}
	if c.Full && (c.Kind != fsm.ScrubJob || c.GiveUp) {
		return fsm.InvalidField("full", "only a scrub that gives up nothing can read all data; leave out full")
	}

	j.GiveUp, j.Full = c.GiveUp, c.Full
	return nil
}

func (scrubHandler) prepare(tx *fsm.Tx, c *CreateJob, j *fsm.Job) error {
	volume, _ := tx.Repositories.Get(j.Repository)
	if replica := tx.CopyOn(volume, j.RequestedNode); replica.IsRemovable() {
		return prepareDiskScrub(tx, replica, j)
	}

	r, err := c.repositoryOf(tx, j)
	switch {
	case err != nil:
		return err
	case c.Trim != fsm.TrimNone:
		return fsm.InvalidField("trim", "%q is not a way to trim a copy", c.Trim)
	case j.GiveUp && !isGivingUp(tx, r.ID):
		tx.Detail = "gives up what is lost"
		return checkGiveUp(tx, r, j)
	}

	return nil
}

func (scrubHandler) record(tx *fsm.Tx, j *fsm.Job, o *fsm.Outcome) {
	r, ok := tx.Repositories.Get(j.Repository)
	if ok && tx.CopyOn(r, j.RequestedNode).IsRemovable() {
		recordDiskScrub(tx, tx.CopyOn(r, j.RequestedNode), j, o.Copy)
		return
	}
	if ok && j.GiveUp {
		keepCopiesAfterLoss(tx, r) // an old copy may still have the lost blobs
	}
	if ok && j.GiveUp && hasSucceeded(j) && !tx.ReplaysBefore(14) {
		markChanged(tx, r.ID) // the other copies then give the blobs up too
		recordUnlistedPrune(tx, r, j.Node)
	}

	recordCopy(tx, j, o.Copy, func(c *fsm.RepositoryCopy) bool {
		if !j.GiveUp {
			c.ScrubbedAt, c.Suspect = tx.At, false
		}

		_, takesSamples := tx.BucketOf(c.Storage)
		if !j.GiveUp && (j.Full || !takesSamples) {
			recordFullRead(tx, c, j)
		}

		return true
	})
}

// isGivingUp reports whether a repair, which has checks of its own, is just creating its jobs to give up losses.
func isGivingUp(tx *fsm.Tx, volume string) bool {
	r, ok := tx.Repositories.Get(tx.WholeRepository(volume))
	return ok && r.Index == tx.Index && r.Repair != nil && r.Repair.Step == fsm.RepairGiveUp
}

// checkGiveUp checks that the primary storage is known to have lost blobs, that no copy can
// have them, and that a later verification has shown which backups are damaged. Storages
// with copies give up lost blobs by themselves when the primary does not miss them.
func checkGiveUp(tx *fsm.Tx, r *fsm.Repository, j *fsm.Job) error {
	if j.RequestedNode != r.Primary() {
		return fsm.InvalidField("give_up",
			"%s is a copy and gives up lost data by itself; name the primary storage, %s",
			tx.NodeName(j.RequestedNode), tx.NodeName(r.Primary()))
	}

	primary, ok := tx.RepositoryCopies.Get(fsm.RepositoryCopyID(r.ID, j.RequestedNode))
	if !ok || primary.Lost == 0 {
		return fsm.Errorf(fsm.Conflict, "%s has no known losses in repository %s; a scrub finds out",
			tx.NodeName(j.RequestedNode), r.Ref())
	}

	for _, id := range r.Storages[1:] {
		if !tx.HasCopy(r, id) {
			continue
		}

		n, ok := tx.Nodes.Get(id)
		if ok && !n.Up() {
			return fsm.Errorf(fsm.Conflict, "%s has a copy of repository %s and is %s; it may have the lost data",
				n.Ref(), r.Ref(), n.Status)
		}

		if primary.Failures == 0 {
			return fsm.Errorf(fsm.Conflict,
				"%s has a copy of repository %s that may have the lost data; "+
					"it is asked for it automatically, so wait for that",
				tx.NodeName(id), r.Ref())
		}
	}

	for u := range tx.Usages.By("repository", r.ID) {
		if u.Old && u.Blobs > 0 && primary.Failures == 0 && !tx.ReplaysBefore(9) {
			return fsm.Errorf(fsm.Conflict, "%s has an old copy of repository %s that may have the lost data; "+
				"it is asked for it automatically while it is online", tx.NodeName(u.Storage), r.Ref())
		}
	}

	for _, source := range tx.Sources(r) {
		mayHaveData := source.AsOf != 0 || source.Usage.Blobs > 0
		if mayHaveData && !hasAnswered(tx, source, primary.LossFoundAt) && !tx.ReplaysBefore(16) {
			return fsm.Errorf(fsm.Conflict, "%s may have the lost data, and no fetch from it has succeeded; "+
				"run: bcm storage repository repair %s", tx.NodeName(source.Storage), advice.Quote(r.Name))
		}
	}

	// A verification that finds damage starts a scrub, so only a new loss may make it outdated.
	foundAt := cmp.Or(primary.LossFoundAt, primary.ScrubbedAt)

	whole, _ := tx.Repositories.Get(tx.WholeRepository(r.ID))
	for v := range tx.Jobs.By("repository", whole.ID) {
		verifiesAll := v.Kind == fsm.VerifyJob && v.Backup == ""
		hasResult := v.Status == fsm.Succeeded || v.Status == fsm.Failed
		if verifiesAll && hasResult && v.FinishedAt > foundAt {
			return nil
		}
	}

	return fsm.Errorf(fsm.Conflict, "verify repository %s first, to see which backups are damaged", whole.Ref())
}

// hasAnswered reports whether the primary has got all that a copy can give since some time. A failed fetch says
// nothing about that.
func hasAnswered(tx *fsm.Tx, source fsm.Replica, since table.Time) bool {
	for j := range tx.Jobs.By("repository", source.Repository) {
		asks := j.Kind == fsm.CopyJob && j.Storage == source.Storage && j.RequestedNode == source.Volume.Primary()
		if asks && j.AssignedAt >= since && (hasSucceeded(j) || j.Answered) {
			return true
		}
	}

	return false
}
