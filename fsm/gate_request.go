package fsm

import (
	"cmp"
	"slices"

	"bcm/fsm/table"
)

// HasExpiry reports whether the storage waits for a permit to destroy deleted blobs.
func (c *CopyUsage) HasExpiry() bool { return c.Expiry.Batch != 0 }

// HasNewRequest reports whether earlier evidence says nothing about what the copy may now lose.
func (c *CopyUsage) HasNewRequest(before *CopyUsage) bool {
	return c.HasExpiry() && c.Expiry != before.Expiry ||
		c.DueForDeletion() && !before.DueForDeletion() ||
		c.Old && !before.Old
}

// trashRequest is about the expired blobs of a copy.
func (c Replica) trashRequest() GateRequest {
	q := GateRequest{
		copy:      c,
		obstacle:  c.whoReadsCaches(c.Storage),
		batch:     c.Usage.Expiry.Batch,
		checkFrom: c.Usage.RequestedAt,
		readFrom:  c.Usage.RequestedAt,
	}

	r, ok := c.t.Repositories.Get(c.t.WholeRepository(c.Repository))
	if ok && c.Usage.Expiry.Unlisted && c.t.AwaitsFormat(17) { // the contents may be in any volume
		q.toRead = AllVolumes(c.t, r)
	}

	return q
}

// purgeRequest is about an old copy whose countdown has ended.
func (c Replica) purgeRequest() GateRequest {
	q := c.oldCopyRequest(c.Usage.RequestedAt)
	q.obstacle = cmp.Or(c.t.WhyOldCopiesNeeded(c.Repository), q.obstacle)

	return q
}

// drainRequest is about an old copy on a draining storage, whose disk people will take away.
func (c Replica) drainRequest(n *Node) GateRequest { return c.oldCopyRequest(n.ModeChangedAt) }

// oldCopyRequest asks for evidence from a time on. The reading and the check follow the merge, which may add blobs.
func (c Replica) oldCopyRequest(from table.Time) GateRequest {
	from = max(from, c.Usage.Merged.At)

	return GateRequest{
		copy:       c,
		obstacle:   c.whoReadsCaches(),
		needsMerge: !c.t.AwaitsFormat(17) && !c.isMerged(),
		checkFrom:  max(from, c.Usage.RequestedAt),
		toRead:     []*Repository{c.Volume},
		readFrom:   from,
	}
}

// isMerged reports whether the primary has taken all that an old copy has now. The state can't tell that by itself:
// after an older image of the managers, the copy may have been the primary of newer backups.
func (c Replica) isMerged() bool {
	merged := c.Usage.Merged
	return merged.Into == c.Volume.Primary() && merged.Contents == c.Usage.Contents && merged.At > c.Volume.LostAt
}

// whoReadsCaches names a storage whose program gives no evidence, "" if there is none. It looks at the primaries of
// the copy's repository, and at some further storages.
func (c Replica) whoReadsCaches(storages ...string) string {
	r, ok := c.t.Repositories.Get(c.t.WholeRepository(c.Repository))
	if !ok {
		return ""
	}

	for _, volume := range AllVolumes(c.t, r) {
		storages = append(storages, volume.Primary())
	}

	if i := slices.IndexFunc(storages, c.t.ReadsCaches); i >= 0 {
		return c.t.NodeName(storages[i]) + " needs an upgrade to verify the backups"
	}

	return ""
}

// ReadsCaches reports whether a node's program may answer a scrub or a check from a cache, although the gate asks for
// the medium.
func (t *Tables) ReadsCaches(node string) bool {
	n, ok := t.Nodes.Get(node)
	return ok && n.Predates(17) && !t.AwaitsFormat(17)
}

// isOldWithData reports whether a copy is an old one that the storage has not purged yet.
func (c Replica) isOldWithData() bool { return c.Usage.Old && c.Usage.Blobs > 0 }

// GateRequests returns the open requests of a repository, with those of its volumes.
func (t *Tables) GateRequests(r *Repository) (all []GateRequest) {
	for _, volume := range AllVolumes(t, r) {
		for u := range t.Usages.By("repository", volume.ID) {
			c := t.CopyOn(volume, u.Storage)
			n, ok := t.Nodes.Get(u.Storage)
			if !ok {
				continue
			}

			if u.HasExpiry() && n.HasDisk() {
				all = append(all, c.trashRequest())
			}
			if n.IsRemovable() {
				continue
			}
			if u.Reclaimed(t.Epoch()) && u.DueForDeletion() && u.Blobs+u.Lost > 0 && n.Up() {
				all = append(all, c.purgeRequest())
			}
			if c.isOldWithData() && n.Mode == Draining && !n.Drained {
				all = append(all, c.drainRequest(n))
			}
		}
	}

	return all
}

// TrashVerdict says whether a storage may destroy the blobs of its [Expiry].
func (t *Tables) TrashVerdict(u *CopyUsage, now table.Time) Verdict {
	volume, ok := t.Repositories.Get(u.Repository)

	switch {
	case !ok && t.IsRemoved(u.Repository):
		return Verdict{} // a person has named it
	case !ok || !volume.HasData:
		return unknownRepository
	}

	return t.CopyOn(volume, u.Storage).trashRequest().Verdict(now)
}

// PurgeVerdict says whether a storage may destroy an old copy whose countdown has ended.
func (t *Tables) PurgeVerdict(u *CopyUsage, now table.Time) Verdict {
	volume, ok := t.Repositories.Get(u.Repository)
	if !ok || t.ReplaysBefore(16) {
		return Verdict{Why: t.WhyOldCopiesNeeded(u.Repository)}
	}

	return t.CopyOn(volume, u.Storage).purgeRequest().Verdict(now)
}

// DrainVerdict says whether the backups can do without the old copies on a draining storage. If not, it also
// returns a volume that needs its copy.
func (t *Tables) DrainVerdict(n *Node, now table.Time) (*Repository, Verdict) {
	if t.ReplaysBefore(16) {
		for _, volume := range t.healableFrom(n.ID) {
			return volume, Verdict{Why: "the primary storage has lost blobs"}
		}
		return nil, Verdict{}
	}

	for _, c := range t.oldCopiesOn(n.ID) {
		verdict := c.drainRequest(n).Verdict(now)
		needsNoEvidence := n.Drained || n.IsRemovable() // it was there, or the replica is only an additional one
		hasPassed := needsNoEvidence && !c.mayBeLast()
		if !verdict.Permits() && !hasPassed {
			return c.Volume, verdict
		}
	}

	return nil, Verdict{}
}

// oldCopiesOn returns the old copies with data on a storage, as far as the state knows their repositories.
func (t *Tables) oldCopiesOn(storage string) (all []Replica) {
	for u := range t.Usages.By("old", storage) {
		volume, ok := t.Repositories.Get(u.Repository)
		if ok && volume.HasData && u.Blobs > 0 {
			all = append(all, t.CopyOn(volume, storage))
		}
	}

	return all
}

// mayBeLast reports whether something says that no other online copy has all data of this one.
func (c Replica) mayBeLast() bool {
	t := c.t
	canReplace := func(other Replica) bool {
		n, ok := t.Nodes.Get(other.Storage)
		hasOwnLoss := other.IsPrimary() && other.Lost > 0 && !c.OnlySharesLoss()
		isWhole := other.IsComplete() && !other.awaitsRefill() && !hasOwnLoss

		return ok && n.Up() && other.Storage != c.Storage && isWhole
	}

	mayHeal := c.Usage.Old && len(t.DamagedBackups(t.WholeRepository(c.Repository))) > 0
	mayHaveMore := c.IsUnmerged() || t.MayHaveLostData(c.Volume, c.Usage)

	return mayHeal || mayHaveMore || !slices.ContainsFunc(t.Copies(c.Volume), canReplace)
}
