package contents

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"

	"bcm/agent/storage/blob"
	"bcm/fsm"
)

// Plan is what the target of a copy job does.
type Plan struct {
	Renew   []Renewal   // before all else
	Fetch   []blob.Info // also those that the source has lost, whose loss is then recorded
	Compare []blob.Info // both have them, with different sizes or times
	Delete  []blob.Info // only after all else has succeeded; for a lost blob, the loss is given up
	// Pruned has the stored blobs that prunes have deleted. If MayMakeRoom is set, a full copy may delete the
	// needless ones among them before it is up to date.
	Pruned      []blob.Info
	MayMakeRoom bool

	Report  fsm.CopyReport
	Warning string
	Err     error // the job fails with it, but only after it has carried out the plan
}

// Listed returns those of the blobs that a deletion list of either copy names.
type Listed func([]blob.Info) map[string]bool

var errEmptied = errors.New("a prune has deleted all indexes or directories of a repository that has backups; " +
	"this copy keeps them")

// Decide returns the plan for an order. The listings include lost blobs, and are sorted by name.
func Decide(o *fsm.Order, mine, theirs []blob.Info, listed Listed) (p Plan) {
	d := compare(mine, theirs)
	p.Fetch = d.repairs

	switch {
	case o.Repair || o.IfNewer && !hasNewIndex(d.missing, mine):
	case o.ToPrimary && o.Recorded && d.hasOnlyDeleted(listed):
		p.Report.Source = blob.Digest(theirs)
	case isRefill(o) && d.hasDiverged() && !d.hasOwnCompaction():
		p.Renew = d.renewals()
		p.fetchBack(o, d, listed)
	case o.Doubted && d.hasDiverged():
		p.Err = ErrDiverged
		if o.Deleted { // packs can't hide anything
			p.Fetch = append(p.Fetch, filter(d.missing, IsPack)...)
		}
	case o.ToPrimary:
		p.fetchBack(o, d, listed)
	default:
		p.follow(o, d, listed)
	}

	return p
}

// isRefill reports whether a primary gets its data back. No backup writes to it meanwhile.
func isRefill(o *fsm.Order) bool {
	isMerge := o.Recorded || o.IfNewer
	searchesTrash := o.Deleted

	return o.ToPrimary && !isMerge && !searchesTrash
}

// hasOnlyDeleted reports whether the target has each blob of the source, or has deleted it.
func (d *difference) hasOnlyDeleted(listed Listed) bool {
	isListed := listed(d.missing)
	return !slices.ContainsFunc(d.missing, func(b blob.Info) bool { return !isListed[b.Name] })
}

// fetchBack plans for a primary, which deletes nothing.
func (p *Plan) fetchBack(o *fsm.Order, d *difference, listed Listed) {
	wanted := d.missing
	if o.Recorded {
		isListed := listed(wanted)
		unlisted := filter(wanted, func(b blob.Info) bool { return !isListed[b.Name] })
		// The prunes have not seen a new index, so it may need the packs that they have deleted.
		mayBeNeeded := hasNewIndex(unlisted, d.mine)
		wanted = filter(wanted, func(b blob.Info) bool {
			return !isListed[b.Name] || mayBeNeeded && IsPack(b) && !b.Lost
		})
	}

	p.Fetch, p.Compare = append(wanted, p.Fetch...), d.differing
	p.Report.Source = blob.Digest(d.theirs)
}

// follow plans for a secondary copy.
func (p *Plan) follow(o *fsm.Order, d *difference, listed Listed) {
	isListed := listed(d.extra)
	isUnique := func(b blob.Info) bool { return !isListed[b.Name] && (!b.Lost || IsNeeded(b)) }
	pruned := filter(d.extra, func(b blob.Info) bool { return isListed[b.Name] && !b.Lost })

	p.Report.Extra = int64(len(filter(d.extra, isStored)))
	p.Report.Unique = int64(len(filter(d.extra, isUnique)))
	mayDeleteUnique := o.Trim == fsm.TrimBounded || (o.Trim == fsm.TrimAll && o.GiveUp)
	if o.Recorded && p.Report.Unique > 0 && !mayDeleteUnique {
		p.Report.Ahead = true
		p.Warning = "this copy has blobs that the source lacks without having deleted them; " +
			"the source fetches them first, and this copy is updated afterwards"
		return
	}

	p.Fetch, p.Compare = append(d.missing, p.Fetch...), d.differing
	p.Report.Source = blob.Digest(d.theirs)
	switch {
	case o.Trim == fsm.TrimBounded:
		p.Warning = whyNotPruned(d)
	case o.Trim == fsm.TrimAll && !o.GiveUp && p.Report.Unique > 0:
		p.Warning = keptBecause(d, signOfLoss(d, filter(d.extra, isStored)))
	}

	p.Delete = filter(d.extra, func(b blob.Info) bool { return b.Lost && !isUnique(b) })
	isEmptied := len(pruned) > 0 && o.Repository.HasBackups && (d.isEmptied(index) || d.isEmptied(directory))
	p.Pruned, p.MayMakeRoom = pruned, o.Verified == Fingerprint(pruned) && d.lacking == 0 && !isEmptied

	switch {
	case o.Trim != fsm.TrimNone && p.Warning == "":
		p.Delete, p.Report.Unique = d.extra, 0
	case len(pruned) == 0:
	case o.Confirmed != Fingerprint(pruned) && !o.DeleteDestroyed, d.lacking > 0:
		p.Report.Pruned = Fingerprint(pruned)
	case isEmptied:
		p.Err = errEmptied
	default:
		p.Delete = append(p.Delete, pruned...)
	}
}

// Fingerprint identifies some names. A pruner chooses them, so a [blob.Digest] would be too easy to match.
func Fingerprint(blobs []blob.Info) fsm.Digest {
	if len(blobs) == 0 {
		return 0
	}

	sum := sha256.New()
	for _, b := range blobs {
		sum.Write([]byte(b.Name + "\n"))
	}

	return binary.BigEndian.Uint64(sum.Sum(nil))
}

// isEmptied reports whether only the target still has blobs of a kind.
func (d *difference) isEmptied(k kind) bool {
	is := func(b blob.Info) bool { return kindOf(b) == k }
	return slices.ContainsFunc(d.extra, is) && !slices.ContainsFunc(d.theirs, is)
}
