package volumes

import (
	"math"
	"slices"

	"bcm/fsm"
	"bcm/fsm/catalog"
)

// OrderSince is the version from which on commands heed the following order.
//
// A prune moves data to the newest volume, changes the indexes in the first, and later deletes the old
// packs. The copies have to follow in the same order, or they would lack backups that they had in full:
// the packs of the further volumes, then the first volume, then the trim of the further volumes.
const OrderSince = 9

// partners returns the storages of which one completes the copy of another volume on a storage: the
// storage itself, or else the secondary ones at its site, or else all secondary ones.
func partners(t *fsm.Tables, volume *catalog.Repository, storage string) []string {
	if len(volume.Storages) == 0 || slices.Contains(volume.Storages, storage) {
		return []string{storage}
	}

	secondary := volume.Storages[1:]
	near := slices.DeleteFunc(slices.Clone(secondary), func(id string) bool { return !isSameSite(t, id, storage) })
	if len(near) > 0 {
		return near
	}

	return secondary
}

// isCopiedAsOf reports whether a partner of a storage has all that a volume had at a time, or whether
// the volume has no copies.
func isCopiedAsOf(t *fsm.Tables, volume *catalog.Repository, storage string, at fsm.Time) bool {
	all := partners(t, volume, storage)

	return len(all) == 0 || slices.ContainsFunc(all, func(id string) bool {
		c, ok := t.RepositoryCopies.Get(catalog.RepositoryCopyID(volume.ID, id))
		return t.HasCompleteCopy(volume, id) || ok && c.AsOf > at
	})
}

// IsWhole reports whether a storage has all data of a volume. A copy of a first volume is whole only
// together with the copies of the further volumes.
func IsWhole(t *fsm.Tables, volume *catalog.Repository, storage string) bool {
	if !t.HasCompleteCopy(volume, storage) {
		return false
	}

	isBehind := func(further *catalog.Repository) bool { return !isCopiedAsOf(t, further, storage, math.MaxInt64) }

	return storage == volume.Storages[0] || !slices.ContainsFunc(Further(t, volume), isBehind)
}

// lastPrune returns when the last prune of a repository ended, even without success, and whether one
// has begun since.
func lastPrune(t *fsm.Tables, repository string) (ended fsm.Time, begun bool) {
	for j := range t.Jobs.By("repository", repository) {
		if j.Kind == catalog.PruneJob && j.Attempt > 0 {
			ended, begun = max(ended, j.FinishedAt), begun || !j.Status.Ended()
		}
	}

	return ended, begun
}

// WhyNoCopy returns why a job must not copy a first volume to a secondary storage now, "" if it may.
// Backups that end while it waits don't make it wait longer, or a busy repository would never be copied.
func WhyNoCopy(t *fsm.Tables, r *catalog.Repository, j *catalog.Job) string {
	if len(r.Volumes) == 0 || len(r.Storages) == 0 || j.RequestedNode == r.Storages[0] {
		return ""
	}

	pruned, pruning := lastPrune(t, r.ID)
	if pruning {
		return "a prune is moving data between the volumes of the repository"
	}

	for _, volume := range Further(t, r) {
		if !isCopiedAsOf(t, volume, j.RequestedNode, max(pruned, j.CreatedAt)) {
			return "volume " + volume.Name + " must be copied first, because the indexes refer to its data"
		}
	}

	return ""
}

// MayTrim reports whether the copy of a volume on a storage may lose the packs that prunes have deleted.
func MayTrim(t *fsm.Tables, volume *catalog.Repository, storage string) bool {
	r, ok := t.Repositories.Get(volume.Parent)
	if !ok {
		return true
	}

	pruned, pruning := lastPrune(t, r.ID)
	return !pruning && isCopiedAsOf(t, r, storage, pruned)
}

// whyCopiesBlockPrune returns why a prune has to wait for a copy of the first volume, "" if it need not.
func whyCopiesBlockPrune(t *fsm.Tables, r *catalog.Repository) string {
	for j := range t.Jobs.By("open", r.ID) {
		if j.Kind == catalog.CopyJob && j.Status.Live() {
			return "the first volume is being copied to " + t.NodeName(j.RequestedNode)
		}
	}

	pruned, _ := lastPrune(t, r.ID)
	for _, volume := range Further(t, r) {
		writtenTo := volume.Storages[0] // there, the prune itself deletes packs
		if t.HasCopy(r, writtenTo) && !isCopiedAsOf(t, r, writtenTo, pruned) {
			return "the copy of the first volume on " + t.NodeName(writtenTo) + " lacks the result of the last prune"
		}
	}

	return ""
}
