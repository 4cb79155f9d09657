package fsm

import (
	"slices"

	"bcm/fsm/table"
)

// This file decides which replicas have a backup. A replica that is behind still has the backups that ended before
// its last update began. For example, a disk that was updated on Monday night has Monday's backup, whatever the
// primary has stored or pruned since. The removal of a storage depends on these rules, so they are part of format 17.

// HasReceived reports whether a replica was seen to get its volume's part of a backup. It may have lost data since,
// so this suffices to attempt a read, but not to count on the replica; see [Replica.HasBackup].
func (c Replica) HasReceived(b *Backup) bool {
	if c.IsPrimary() { // one that was chosen after a loss may be empty
		return c.hasData() || slices.Contains(b.Storages, c.Storage)
	}

	return c.updatedAt() > b.FinishedAt || c.hasReceivedAll()
}

// HasBackup reports whether a replica has received a backup, and nothing suggests that it has lost data since.
// Its storage may be offline.
func (c Replica) HasBackup(b *Backup) bool {
	_, exists := c.t.StorageNode(c.Storage)
	return exists && c.HasReceived(b) && !c.hasLost(b) && !c.showsLoss() && !c.predatesChangeOf(b)
}

// ReplicasWith returns the replicas of a volume for which [Replica.HasBackup] is true, including old ones.
func (t *Tables) ReplicasWith(volume *Repository, b *Backup) []Replica {
	all := append(t.Sources(volume), t.PrimaryCopy(volume))
	return slices.DeleteFunc(all, func(c Replica) bool { return !c.HasBackup(b) })
}

// BackupsOnlyOn returns the backups that a storage has received for a volume, and that no other online storage has.
func (t *Tables) BackupsOnlyOn(volume *Repository, storage string) (only []*Backup) {
	own := t.CopyOn(volume, storage)
	isOtherOnline := func(c Replica) bool { return c.Storage != storage && c.isOnline() }

	for b := range t.BackupsIn(t.WholeRepository(volume.ID)) {
		if own.HasReceived(b) && !own.hasLost(b) && !slices.ContainsFunc(t.ReplicasWith(volume, b), isOtherOnline) {
			only = append(only, b)
		}
	}

	return only
}

// AwaitedStorage returns the unavailable primary storage for which a restore of a backup would wait, because no
// available replica has received the backup. It returns "" if the backup can be read now.
func (t *Tables) AwaitedStorage(b *Backup) string {
	r, ok := t.Repositories.Get(b.Repository)
	if !ok {
		return ""
	}

	serves := func(c Replica) bool { return c.IsAvailable() && c.HasReceived(b) }
	for _, volume := range AllVolumes(t, r) {
		primary, exists := t.StorageNode(volume.Primary())
		if exists && !primary.Serves() && !slices.ContainsFunc(t.Sources(volume), serves) {
			return primary.ID
		}
	}

	return ""
}

// ReadableBefore returns the newest usable backup of the same task that is older than b and can be read now, or nil.
func (v *View) ReadableBefore(b *Backup) *Backup {
	for _, other := range v.GoodBackups(b.Task) {
		if CompareStart(other, b) < 0 && v.AwaitedStorage(other) == "" {
			return other
		}
	}

	return nil
}

// isDispensable reports whether a replica is a primary all of whose backups, including those in the bin, are on one
// online secondary.
func (c Replica) isDispensable() bool {
	t := c.t
	if !c.IsPrimary() || t.AwaitsFormat(17) {
		return false
	}

	kept := t.keptBackups(t.WholeRepository(c.Repository))
	hasAll := func(other Replica) bool {
		mayLackUnlisted := other.updatedAt() <= t.ReplacedAt() // a restored state doesn't list the newest backups
		lacks := func(b *Backup) bool { return !other.HasBackup(b) }

		return !other.IsPrimary() && other.isOnline() && !mayLackUnlisted && !slices.ContainsFunc(kept, lacks)
	}

	return len(kept) > 0 && slices.ContainsFunc(t.Copies(c.Volume), hasAll)
}

// keptBackups returns the backups of a repository that are stored or in the bin.
func (t *Tables) keptBackups(repository string) (kept []*Backup) {
	for c := range t.Clients.By("repository", repository) {
		for _, index := range []string{"restorable", "deleted"} {
			for b := range t.Backups.By(index, c.ID) {
				if b.Repository == repository && (b.IsStored() || b.Bin != nil) {
					kept = append(kept, b)
				}
			}
		}
	}

	return kept
}

// updatedAt returns the time up to which a secondary or old replica has received all data, 0 if that is unknown.
func (c Replica) updatedAt() table.Time {
	if c.IsLeftover() {
		return c.Usage.HeldUntil
	}
	return c.AsOf
}

// hasReceivedAll reports whether a secondary or old replica was updated after the last change of the primary.
func (c Replica) hasReceivedAll() bool {
	if c.IsLeftover() {
		isLastChangeKnown := len(c.Volume.Storages) > 0 || c.t.AwaitsFormat(17)
		return isLastChangeKnown && c.Usage.HeldUntil >= c.t.PrimaryCopy(c.Volume).ChangedAt
	}

	needsNoUpdate := c.Volume.Parent != "" // a further volume that is still empty
	return c.IsComplete() && (c.AsOf != 0 || needsNoUpdate)
}

// hasData reports whether the storage has reported blobs, or needs none: a further volume may be empty.
func (c Replica) hasData() bool { return c.Usage.Blobs > 0 || c.Volume.Parent != "" }

func (c Replica) isOnline() bool {
	n, ok := c.t.Nodes.Get(c.Storage)
	return ok && n.HasDisk()
}

// hasLost reports whether a backup counts as lost on a replica. The update of a secondary doesn't bring back what its
// primary has lost, but a leftover is from before the loss. Only that on a removable disk may have been updated since.
func (c Replica) hasLost(b *Backup) bool {
	predatesLoss := c.IsLeftover() && (!c.IsRemovable() || c.Usage.HeldUntil < c.Volume.LostAt)
	return !predatesLoss && c.t.IsBackupLost(b)
}

// showsLoss reports whether a replica lacks blobs that it once had, or may do so.
func (c Replica) showsLoss() bool {
	// A restored state doesn't know the last updates of a replica, so these explain other contents.
	isAheadOfState := c.IsUnmerged() && c.hasData()

	return c.Lost > 0 || c.Usage.Lost > 0 || c.awaitsRefill() || c.HasChanged() && !isAheadOfState
}

// predatesChangeOf reports whether the primary may have got data of a backup after the last update of a replica,
// although the backup had ended before: through a repair, a merge, or a prune that moves data to a further volume.
func (c Replica) predatesChangeOf(b *Backup) bool { return c.predatesChangeSince(b.AdoptedAt) }

// predatesChangeSince is like [Replica.predatesChangeOf], for the backups that were adopted at a time, or never if
// that is 0.
func (c Replica) predatesChangeSince(adoptedAt table.Time) bool {
	whole, ok := c.t.Repositories.Get(c.t.WholeRepository(c.Repository))
	if !ok || c.IsPrimary() || c.hasReceivedAll() {
		return false
	}

	changedAt := max(adoptedAt, whole.VolumeLostAt)
	if c.Volume.Parent != "" {
		prunedAt, _ := lastPrune(c.t, whole.ID)
		changedAt = max(changedAt, prunedAt, whole.PrunedAt)
	}

	return c.updatedAt() < changedAt
}
