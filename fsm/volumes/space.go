package volumes

import (
	"time"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/grid"
)

const (
	// fullPercent is the use of a storage from which its repositories continue elsewhere.
	fullPercent = 85
	// roomyPercent is the use up to which a storage is chosen for a new volume. The gap to
	// fullPercent prevents volumes that are full as soon as they exist.
	roomyPercent = 80
	// refusalMemory is how long a storage counts as full after it has refused data. Its reported
	// capacity may not show that, as with a limit that a provider or a file system sets.
	refusalMemory = time.Hour
)

// IsFull reports whether a storage should get no more data packs if another one can take them.
func IsFull(n *grid.Node) bool { return usedPercent(n) >= fullPercent }

// HasRoom reports whether a storage has enough free space for a new volume.
func HasRoom(n *grid.Node) bool {
	if n.Capacity.Total == 0 {
		return n.InBucket() // it has no limit; a disk has just not reported its size yet
	}
	return usedPercent(n) <= roomyPercent
}

// usedPercent returns how much of the space or of the inodes of a storage is used, whichever is more.
func usedPercent(n *grid.Node) float64 {
	c := n.Capacity
	if c.Total == 0 {
		return 0
	}

	return 100 - 100*min(float64(c.Free)/float64(c.Total), c.InodesLeft())
}

// WasRefused reports whether the primary storage of a volume has lately refused data as full.
func WasRefused(volume *catalog.Repository, now fsm.Time) bool {
	return volume.FullAt != 0 && now < volume.FullAt.Add(refusalMemory)
}

// Size returns the bytes of the largest copy of one volume, as they count towards the quota.
func Size(t *fsm.Tables, volume *catalog.Repository) (largest int64) {
	for _, storage := range volume.Storages {
		largest = max(largest, t.UsageOf(volume.ID, storage).Used())
	}

	return largest
}

// TotalSize returns the sum of the sizes of all volumes of a repository.
func TotalSize(t *fsm.Tables, r *catalog.Repository) (sum int64) {
	for _, volume := range All(t, r) {
		sum += Size(t, volume)
	}

	return sum
}

// QuotaShare returns the bytes that one volume may take on a storage, 0 for no limit. This is what
// the other volumes leave of the repository's quota. It is never less than the volume has already,
// because prunes and copies must still work when the repository is over its quota.
func QuotaShare(t *fsm.Tables, volume *catalog.Repository) int64 {
	r, ok := t.Repositories.Get(t.WholeRepository(volume.ID))
	if !ok || r.Quota == 0 || len(r.Volumes) == 0 {
		return volume.Quota
	}

	own := Size(t, volume)
	others := TotalSize(t, r) - own

	return max(r.Quota-others, own, 1)
}
