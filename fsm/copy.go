package fsm

import (
	"cmp"
	"slices"
)

// Replica is a copy: what the state knows about the data of one volume on one storage. Backups are written
// to the primary copy, secondary copies follow it, and old copies stay behind after a move.
type Replica struct {
	*RepositoryCopy            // what jobs have found
	Usage           *CopyUsage // what the storage reports
	Volume          *Repository

	t *Tables
}

// CopyOn returns the copy of a volume on a storage. It is empty if nothing is known.
func (t *Tables) CopyOn(volume *Repository, storage string) Replica {
	id := RepositoryCopyID(volume.ID, storage)
	row, ok := t.RepositoryCopies.Get(id)
	if !ok {
		row = &RepositoryCopy{ID: id, Repository: volume.ID, Storage: storage}
	}

	return Replica{row, t.UsageOf(volume.ID, storage), volume, t}
}

// PrimaryCopy returns the copy to which a volume is written.
func (t *Tables) PrimaryCopy(volume *Repository) Replica { return t.CopyOn(volume, volume.Primary()) }

// Copies returns the primary and secondary copies of some volumes.
func (t *Tables) Copies(volumes ...*Repository) (all []Replica) {
	for _, volume := range volumes {
		for _, storage := range volume.Storages {
			all = append(all, t.CopyOn(volume, storage))
		}
	}

	return all
}

// Sources returns the copies from which the primary of a volume can get data, or that can replace it. The best
// comes first: complete ones on disks, because a bucket's downloads cost money, then the newest, then old ones.
func (t *Tables) Sources(volume *Repository) []Replica {
	all := slices.DeleteFunc(t.Copies(volume), Replica.IsPrimary)
	for u := range t.Usages.By("repository", volume.ID) {
		if u.Old && u.Blobs > 0 && !t.ReplaysBefore(9) {
			all = append(all, t.CopyOn(volume, u.Storage))
		}
	}

	slices.SortStableFunc(all, func(a, b Replica) int {
		return cmp.Or(
			rankOf(a.IsComplete() && !a.InBucket())-rankOf(b.IsComplete() && !b.InBucket()),
			cmp.Compare(b.AsOf, a.AsOf),
			rankOf(!a.InBucket())-rankOf(!b.InBucket()),
		)
	})

	return all
}

// CopyState is the most important fact about a copy.
type CopyState string

// The states; docs/tasks/copies.md explains them.
const (
	CopyGone    CopyState = "gone"
	CopyDamaged CopyState = "damaged"
	CopyPrimary CopyState = "written" // programs know it by this name
	CopyWhole   CopyState = "whole"
	CopyCopying CopyState = "copying"
	CopyAhead   CopyState = "ahead"
	CopyBehind  CopyState = "behind"
	CopyEmpty   CopyState = "empty"
)

// State returns the state of a primary or secondary copy.
func (c Replica) State() CopyState {
	switch {
	case !c.t.Nodes.Has(c.Storage):
		return CopyGone
	case c.Lost > 0:
		return CopyDamaged
	case c.IsPrimary():
		return CopyPrimary
	case c.isAhead():
		return CopyAhead
	case c.IsUpToDate() && HasWholeVolumes(c.t, c.Volume, c.Storage):
		return CopyWhole
	}

	for j := range c.t.Jobs.By("active", c.Storage) {
		if j.Kind == CopyJob && j.Repository == c.Repository {
			return CopyCopying
		}
	}

	if c.AsOf != 0 || c.IsLeftover() {
		return CopyBehind
	}

	return CopyEmpty
}

// isAhead reports whether the primary was seen to lack data of a secondary copy.
func (c Replica) isAhead() bool {
	isRefilling := c.t.PrimaryCopy(c.Volume).RefillFrom == c.Storage && !c.IsUpToDate()
	hasShownMore := c.Usage.Ahead || c.Usage.MergeError != ""

	return isRefilling || c.IsUnmerged() && hasShownMore
}

// CanRelieve reports whether a secondary copy should replace a primary that has no room to get its data: that of
// lost blobs, of a lost disk, or of backups that only this copy has.
func (c Replica) CanRelieve() bool {
	primary := c.t.PrimaryCopy(c.Volume)
	hasNoOwnLoss := c.Lost == 0 || c.mayMendSharedLoss()
	isFit := !c.IsPrimary() && !c.Full && hasNoOwnLoss
	canHeal := primary.Lost > 0 && c.AsOf != 0 && c.IsComplete()
	hasMore := c.IsUnmerged() && c.Usage.MergeError != ""
	canRefill := primary.RefillFrom == c.Storage && c.AsOf != 0 && c.IsComplete()
	hasNeededData := canHeal || hasMore || canRefill

	return primary.Full && isFit && hasNeededData
}

// mayMendSharedLoss reports whether the next repair should try a copy that lacks the same blobs as the primary. It
// may have older packs with their contents, and has the room to rewrite these.
func (c Replica) mayMendSharedLoss() bool {
	whole, ok := c.t.Repositories.Get(c.t.WholeRepository(c.Repository))
	return ok && c.OnlySharesLoss() && !whole.Repair.IsRunning()
}

// IsPrimary reports whether backups are written to the copy.
func (c Replica) IsPrimary() bool { return c.Storage == c.Volume.Primary() }

// InBucket reports whether the copy is in a bucket.
func (c Replica) InBucket() bool {
	_, ok := c.t.BucketOf(c.Storage)
	return ok
}

// IsAvailable reports whether runs can read the copy now.
func (c Replica) IsAvailable() bool { return IsVolumeAvailable(c.t, c.Storage) }

// IsComplete reports whether a copy has the data of all finished runs, apart from what the primary has lost.
// It can then replace the primary.
func (c Replica) IsComplete() bool { return c.t.HasCompleteCopy(c.Volume, c.Storage) }

// HasCompleteCopy is like [Replica.IsComplete].
func (t *Tables) HasCompleteCopy(r *Repository, storage string) bool {
	if !t.Nodes.Has(storage) || r.Primary() == storage {
		return t.Nodes.Has(storage)
	}

	changedAt := t.PrimaryCopy(r).ChangedAt
	if changedAt == 0 {
		return slices.Contains(r.Storages, storage) // nothing is stored yet
	}

	c := t.CopyOn(r, storage)
	return c.AsOf > changedAt && c.Holds(c.Usage.Contents) && (c.Lost == 0 || c.OnlySharesLoss())
}

// HasChanged reports whether a secondary copy reports other contents than its last update has left, although it
// had nothing to fetch or delete.
func (c Replica) HasChanged() bool {
	primary := c.t.PrimaryCopy(c.Volume)
	isIdle := c.AsOf > primary.ChangedAt && c.Source == primary.Usage.Contents && c.Pruned == 0

	return isIdle && !c.Holds(c.Usage.Contents)
}

// IsUpToDate reports whether a complete copy also has the blobs that the primary reports. These don't count
// while a run changes them, or some are lost.
func (c Replica) IsUpToDate() bool {
	primary := c.t.UsageOf(c.Repository, c.Volume.Primary())
	return c.IsComplete() &&
		(c.Covers(c.Usage.Contents, primary.Contents) || primary.Lost > 0 || c.t.IsBeingChanged(c.Volume))
}

// OnlySharesLoss reports whether a secondary copy has lost blobs, but has since fetched all that the primary has.
func (c Replica) OnlySharesLoss() bool {
	return c.Lost > 0 && !c.IsPrimary() && !c.t.ReplaysBefore(14) &&
		c.Lost <= c.t.PrimaryCopy(c.Volume).Lost && c.AsOf > c.LossFoundAt
}

// MayDeletePruned reports whether a verification has confirmed [Comparison.Pruned], and nothing speaks against
// deleting these blobs now.
func (c Replica) MayDeletePruned() bool { return c.MayDeleteNeedless() && c.mayTrim() }

// MayDeleteNeedless is like [Replica.MayDeletePruned] for packs of which no backup needs anything. They need not wait
// for the copies of other volumes.
func (c Replica) MayDeleteNeedless() bool {
	j, ok := c.t.Jobs.Get(c.Verification)
	return ok && c.Pruned != 0 && j.Status == Succeeded && c.canHealNothing()
}

func (c Replica) mayTrim() bool { return c.canHealNothing() && MayTrim(c.t, c.Volume, c.Storage) }

// canHealNothing reports whether a secondary copy can't be the last one with data that the primary needs.
func (c Replica) canHealNothing() bool {
	// A storage that is new to the volume may have lost data from earlier times.
	mayHaveLostData := c.Volume.LostAt != 0 && (c.AsOf == 0 || c.t.MayHaveLostData(c.Volume, c.Usage))

	return c.t.PrimaryCopy(c.Volume).Lost == 0 && !mayHaveLostData
}
