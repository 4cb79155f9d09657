package fsm

import (
	"slices"

	"bcm/fsm/table"
)

// Expiry describes the deleted blobs that a storage has kept for long enough, and now wants to destroy.
type Expiry struct {
	Batch uint64 `cbor:"batch"` // a random number for these blobs
	// Lists has the names of the deletion lists with the successors of their data packs, separated by spaces.
	Lists string `cbor:"lists,omitempty"`
	// Unlisted says that the successors of some pack are not known.
	Unlisted bool `cbor:"unlisted,omitempty"`
	// Waived says that a person on the storage has given the blobs up before their time.
	Waived bool `cbor:"waived,omitempty" since:"16"`
}

// Permit is the verdict on an [Expiry], as a storage gets it. It is pending if neither flag is set.
type Permit struct {
	Repository string `cbor:"repository"`
	Batch      uint64 `cbor:"batch"`
	Granted    bool   `cbor:"granted,omitempty"`
	Refused    bool   `cbor:"refused,omitempty"`
}

// GateCheck is what a verification does in addition if it is a check for the gate.
type GateCheck struct {
	Lists []string `cbor:"lists,omitempty"` // see [Expiry.Lists]; it reads the successors
	Bin   []string `cbor:"bin,omitempty"`   // the snapshots in the bin that nobody has given up
}

// FullRead is the time in which all blobs of a copy were compared with their checksums.
type FullRead struct {
	From  table.Time `cbor:"from"`
	Until table.Time `cbor:"until"`
}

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
	q := GateRequest{copy: c, checkFrom: c.Usage.RequestedAt, readFrom: c.Usage.RequestedAt}

	r, ok := c.t.Repositories.Get(c.t.WholeRepository(c.Repository))
	if ok && c.Usage.Expiry.Unlisted { // the successors may be in any volume
		q.toRead = AllVolumes(c.t, r)
	}

	return q
}

// purgeRequest is about an old copy whose countdown has ended.
func (c Replica) purgeRequest() GateRequest {
	return GateRequest{
		copy:      c,
		obstacle:  c.t.WhyOldCopiesNeeded(c.Repository),
		checkFrom: c.Usage.RequestedAt,
		toRead:    []*Repository{c.Volume},
		readFrom:  c.Usage.RequestedAt,
	}
}

// drainRequest is about an old copy on a draining storage, whose disk people will take away. A copy that the drain
// has made was read on its way.
func (c Replica) drainRequest(n *Node) GateRequest {
	return GateRequest{
		copy:      c,
		checkFrom: max(c.Usage.RequestedAt, n.ModeChangedAt),
		toRead:    []*Repository{c.Volume},
		readFrom:  n.ModeChangedAt,
	}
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

			if u.HasExpiry() && n.Up() {
				all = append(all, c.trashRequest())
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
		hasPassed := n.Drained && !c.mayBeLast() // the evidence was there, and nothing has happened since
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
