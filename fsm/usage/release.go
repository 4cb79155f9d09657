package usage

import (
	"bcm/fsm/run"
	"bcm/fsm/table"
)

// Reason says why the cluster does not release an old copy by itself.
type Reason string

// The reasons to keep an old copy.
const (
	Unrecorded    Reason = "unrecorded" // the state has no record of the move
	Restored      Reason = "restored"   // the state was restored after the release
	AfterLoss     Reason = "loss"       // the primary storage has lost data
	Differs       Reason = "differs"    // the copy has blobs that the primary storage lacks
	NeedsApproval Reason = "approval"   // approvals were required at the time of the move
)

// Release permits a storage to delete an old copy. Other types refer to it by its fence.
type Release struct {
	Repository string    `cbor:"repository"`
	Fence      run.Fence `cbor:"fence"`            // identifies the release
	Delete     bool      `cbor:"delete,omitempty"` // the copy is due, and the wanted copies are intact
}

// Countdown says how long a storage still keeps a released copy.
type Countdown struct {
	Release run.Fence  `cbor:"release"`
	Until   table.Time `cbor:"until"`
	Due     bool       `cbor:"due,omitempty"`
}

// Released reports whether the copy was released in the given recovery epoch.
func (c *Copy) Released(epoch uint64) bool {
	return c.Release.Index != 0 && c.Release.Epoch == epoch
}

// CountdownStarted reports whether the storage has begun the countdown for the current release.
func (c *Copy) CountdownStarted() bool {
	return c.Release.Index != 0 && c.Countdown.Release == c.Release
}

// DueForDeletion reports whether the storage has kept the released copy for long enough.
func (c *Copy) DueForDeletion() bool { return c.CountdownStarted() && c.Countdown.Due }

// WhyKept returns why only a user may release the copy, "" if there is no reason.
func (c *Copy) WhyKept(epoch uint64) Reason {
	if c.Release.Index != 0 && c.Release.Epoch != epoch {
		return Restored
	}

	return c.KeepReason
}

// MarkOld records that the repository has left the storage. It releases the copy, unless there is a
// reason to keep it.
func (c *Copy) MarkOld(now run.Fence, needsApproval bool) {
	c.Old = true

	switch {
	case c.KeepReason != "":
	case needsApproval:
		c.KeepReason = NeedsApproval
	default:
		c.Release = now
	}
}

// MarkCurrent records that the repository is on the storage, perhaps again. A reason to keep the
// copy stays until the copy is compared with the primary storage.
func (c *Copy) MarkCurrent(now run.Fence) {
	c.CancelRelease(c.WhyKept(now.Epoch))
	c.MovedHere = now
	c.Old = false
	c.Trend = Trend{}

	if c.KeepReason == NeedsApproval {
		c.KeepReason = ""
	}
}

// CancelRelease takes back the release of the copy, if it has one, and records the reason.
func (c *Copy) CancelRelease(why Reason) { c.Release, c.KeepReason = run.Fence{}, why }

// RecordComparison records the number of blobs that the primary storage lacks, or has with other
// content.
func (c *Copy) RecordComparison(unique int64) {
	c.Purged = run.Fence{} // the copy has data again, even if the storage has not reported it yet

	switch {
	case c.Old:
	case unique > 0:
		c.KeepReason = Differs
	default:
		c.KeepReason = ""
	}
}

// MayBeFromOlderRepository reports whether the repository may have been created anew since the copy
// was written.
func (c *Copy) MayBeFromOlderRepository() bool { return c.KeepReason != "" && c.KeepReason != Differs }

// PurgedBeforeRestore reports whether the storage has deleted a copy that a restored state still
// counts on.
func (c *Copy) PurgedBeforeRestore(epoch uint64) bool {
	return !c.Old && c.Purged.Epoch < epoch && c.MovedHere.Less(c.Purged)
}
