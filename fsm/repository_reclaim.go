package fsm

import "bcm/fsm/table"

// When a repository moves to another storage, its space on the old one is freed.
//
// The data that stays behind is an old copy. It is deleted in four steps:
//
//  1. The cluster reclaims it: by itself when it records the move, or at a user's request.
//  2. The storage keeps it unchanged for storage.keep_deleted, by its own clock, and then reports
//     that it is due.
//  3. The cluster orders the deletion while all wanted copies are complete and undamaged.
//  4. The storage has the order confirmed through the log, and deletes the copy.
//
// A move back ends this at any step. So does a new recovery epoch, because a restored state may
// not know where the data is now.

// KeepReason says why the cluster does not reclaim an old copy by itself.
type KeepReason string

// The reasons to keep an old copy.
const (
	KeptUnrecorded   KeepReason = "unrecorded" // the state has no record of the move
	KeptAfterRestore KeepReason = "restored"   // the state was restored after the reclaim
	KeptAfterLoss    KeepReason = "loss"       // the primary storage has lost data
	KeptDiffering    KeepReason = "differs"    // the copy has blobs that the primary storage lacks
	KeptForApproval  KeepReason = "approval"   // approvals were required at the time of the move
)

// Reclaim permits a storage to delete an old copy. Other types refer to it by its fence.
type Reclaim struct {
	Repository string `cbor:"repository"`
	Fence      Fence  `cbor:"fence"`            // identifies the reclaim
	Delete     bool   `cbor:"delete,omitempty"` // the copy is due, and the wanted copies are intact
}

// ReclaimCountdown says how long a storage still keeps a reclaimed copy.
type ReclaimCountdown struct {
	Reclaim Fence      `cbor:"release"`
	Until   table.Time `cbor:"until"`
	Due     bool       `cbor:"due,omitempty"`
}

// Reclaimed reports whether the copy was marked for deletion in the given recovery epoch.
func (c *CopyUsage) Reclaimed(epoch uint64) bool {
	return c.Reclaim.Index != 0 && c.Reclaim.Epoch == epoch
}

// CountdownStarted reports whether the storage has begun the countdown for the current reclaim.
func (c *CopyUsage) CountdownStarted() bool {
	return c.Reclaim.Index != 0 && c.Countdown.Reclaim == c.Reclaim
}

// DueForDeletion reports whether the storage has kept the reclaimed copy for long enough.
func (c *CopyUsage) DueForDeletion() bool { return c.CountdownStarted() && c.Countdown.Due }

// WhyKept returns why only a user may reclaim the copy, "" if there is no reason.
func (c *CopyUsage) WhyKept(epoch uint64) KeepReason {
	if c.Reclaim.Index != 0 && c.Reclaim.Epoch != epoch {
		return KeptAfterRestore
	}

	return c.KeepReason
}

// MarkOld records that the repository has left the storage. It reclaims the copy, unless there is a
// reason to keep it.
func (c *CopyUsage) MarkOld(now Fence, needsApproval bool) {
	c.Old = true

	switch {
	case c.KeepReason != "":
	case needsApproval:
		c.KeepReason = KeptForApproval
	default:
		c.Reclaim = now
	}
}

// MarkCurrent records that the repository is on the storage, perhaps again. A reason to keep the
// copy stays until the copy is compared with the primary storage.
func (c *CopyUsage) MarkCurrent(now Fence) {
	c.CancelReclaim(c.WhyKept(now.Epoch))
	c.MovedHere = now
	c.Old = false
	c.Trend = UsageTrend{}

	if c.KeepReason == KeptForApproval {
		c.KeepReason = ""
	}
}

// CancelReclaim takes back the reclaim of the copy, if it has one, and records the reason.
func (c *CopyUsage) CancelReclaim(why KeepReason) { c.Reclaim, c.KeepReason = Fence{}, why }

// RecordComparison records the number of blobs that the primary storage lacks, or has with other
// content.
func (c *CopyUsage) RecordComparison(unique int64) {
	c.Purged = Fence{} // the copy has data again, even if the storage has not reported it yet

	switch {
	case c.Old:
	case unique > 0:
		c.KeepReason = KeptDiffering
	default:
		c.KeepReason = ""
	}
}

// MayBeFromOlderRepository reports whether the repository may have been created anew since the copy
// was written.
func (c *CopyUsage) MayBeFromOlderRepository() bool {
	return c.KeepReason != "" && c.KeepReason != KeptDiffering
}

// PurgedBeforeRestore reports whether the storage has deleted a copy that a restored state still
// counts on.
func (c *CopyUsage) PurgedBeforeRestore(epoch uint64) bool {
	return !c.Old && c.Purged.Epoch < epoch && c.MovedHere.Less(c.Purged)
}
