package plan

import (
	"slices"
	"time"

	"bcm/fsm"
)

// maxFullCopyPause is short, because a storage can get room at any time.
const maxFullCopyPause = 20 * time.Minute

// copyRetryAt is like jobRetryAt. A full copy tries again at once after a prune, and after its verification.
func copyRetryAt(v *fsm.View, target fsm.Replica, maxPause time.Duration) time.Time {
	whole, _ := v.Repositories.Get(v.WholeRepository(target.Repository))
	verification, _ := v.Jobs.Get(target.Verification)
	if target.Full && max(fsm.ValueOf(whole).PrunedAt, fsm.ValueOf(verification).FinishedAt) > target.TriedAt {
		return time.Time{}
	}

	return jobRetryAt(target, maxPause)
}

// replacementOfFull returns a copy that has the data for which the primary has no room.
func (c *copyPass) replacementOfFull(r *fsm.Repository) (fsm.Replica, bool) {
	if !c.v.PrimaryCopy(r).Full || c.v.IsBeingChanged(r) {
		return fsm.Replica{}, false
	}

	for _, other := range c.v.Sources(r) {
		if !other.Usage.Old && other.CanRelieve() && storageWritable(c.v, other.Storage) {
			return other, true
		}
	}

	return fsm.Replica{}, false
}

// canMakeRoom reports whether the copy of a further volume should delete its needless packs now. Its trim waits for
// the other volumes, and one of these waits for room.
func (c *copyPass) canMakeRoom(target fsm.Replica) bool {
	whole, isFurther := c.v.Repositories.Get(target.Volume.Parent)
	verification, _ := c.v.Jobs.Get(target.Verification)
	if !isFurther || !target.MayDeleteNeedless() || verification.FinishedAt < target.AsOf {
		return false
	}

	isFull := func(other fsm.Replica) bool { return other.Full }
	return slices.ContainsFunc(c.v.Copies(fsm.AllVolumes(c.v.Tables, whole)...), isFull)
}
