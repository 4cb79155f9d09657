package fsm

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"bcm/fsm/table"
)

// A repository is its own first volume, and keeps all indexes, directories and snapshots there. Each
// additional volume has only data packs, and new packs go to the [OpenVolumes]. An additional volume is a row
// of the table of repositories with a parent. So it has storages, copies, scrubs and a size of its
// own, and the plans for these treat it like any repository. Clients, backups, leases and the
// password belong to the parent.

const (
	// fullPercent is how full a storage must be for its repositories to get new volumes on other storages.
	fullPercent = 85
	// roomyPercent is how full a storage may be to get a new volume. The gap to
	// fullPercent prevents volumes that are full as soon as they exist.
	roomyPercent = 80
	// refusalMemory is how long a storage counts as full after it has refused data. Its reported
	// capacity may not show that, as with a limit that a provider or a file system sets.
	refusalMemory = time.Hour
)

// IsVolumeFull reports whether a storage should get no more data packs if another one can take them.
func IsVolumeFull(n *Node) bool { return usedPercent(n) >= fullPercent }

// VolumeHasRoom reports whether a storage has enough free space for a new volume.
func VolumeHasRoom(n *Node) bool {
	if n.Capacity.Total == 0 {
		return n.InBucket() // it has no limit; a disk has just not reported its size yet
	}
	return usedPercent(n) <= roomyPercent
}

// RoomForVolumes returns the bytes that a disk can take before it has no room for new volumes.
func RoomForVolumes(n *Node) float64 {
	return (roomyPercent - usedPercent(n)) / 100 * float64(n.Capacity.Total)
}

// usedPercent returns how much of the space or of the inodes of a storage is used, whichever is more.
func usedPercent(n *Node) float64 {
	c := n.Capacity
	if c.Total == 0 {
		return 0
	}

	return 100 - 100*min(float64(c.Free)/float64(c.Total), c.InodesLeft())
}

// WasRefused reports whether the primary storage of a volume has lately refused data as full.
func WasRefused(volume *Repository, now table.Time) bool {
	return volume.FullAt != 0 && now < volume.FullAt.Add(refusalMemory)
}

// VolumeSize returns the bytes of the largest copy of one volume, as they count towards the quota.
func VolumeSize(t *Tables, volume *Repository) (largest int64) {
	for _, storage := range volume.Storages {
		largest = max(largest, t.UsageOf(volume.ID, storage).Used())
	}

	return largest
}

// SizeOfVolumes returns the sum of the sizes of all volumes of a repository.
func SizeOfVolumes(t *Tables, r *Repository) (sum int64) {
	for _, volume := range AllVolumes(t, r) {
		sum += VolumeSize(t, volume)
	}

	return sum
}

// QuotaShare returns the bytes that one volume may take on a storage, 0 for no limit. This is what
// the other volumes leave of the repository's quota. It is never less than the volume has already,
// because prunes and copies must still work when the repository is over its quota.
func QuotaShare(t *Tables, volume *Repository) int64 {
	r, ok := t.Repositories.Get(t.WholeRepository(volume.ID))
	if !ok || r.Quota == 0 || len(r.Volumes) == 0 {
		return volume.Quota
	}

	own := VolumeSize(t, volume)
	others := SizeOfVolumes(t, r) - own

	return max(r.Quota-others, own, 1)
}

const (
	// MaxVolumes is the number of volumes that a repository may have, including the first.
	MaxVolumes = 100
)

// idSeparator stands between the id of the parent and the number in the id of a volume.
const idSeparator = "-v"

// NewVolumeID returns the id for a volume that is added now. It begins with the id of the repository, so
// that a volume can be recognised by its namespace alone. It ends with the time, so that a restored
// state doesn't give out the id of a volume that it has forgotten.
func NewVolumeID(t *Tables, r *Repository, now table.Time) string {
	for number := now.Time().Unix(); ; number++ {
		if id := r.ID + idSeparator + strconv.FormatInt(number, 10); !t.Repositories.Has(id) {
			return id
		}
	}
}

// VolumeParentID returns the id of the repository to which a namespace belongs as an additional volume, "" if
// it doesn't have the form of [NewVolumeID].
func VolumeParentID(namespace string) string {
	i := strings.LastIndex(namespace, idSeparator)
	if i < 0 {
		return ""
	}
	if _, err := strconv.ParseUint(namespace[i+len(idSeparator):], 10, 40); err != nil {
		return ""
	}

	return namespace[:i]
}

// VolumesExist reports whether any repository has additional volumes.
func VolumesExist(t *Tables) bool {
	for range t.Repositories.Walk("extended", false, nil) {
		return true
	}
	return false
}

// FurtherVolumes returns the additional volumes of a repository (all but the first), the oldest first.
func FurtherVolumes(t *Tables, r *Repository) (all []*Repository) {
	for _, id := range r.Volumes {
		if volume, ok := t.Repositories.Get(id); ok {
			all = append(all, volume)
		}
	}

	return all
}

// AllVolumes returns the repository itself, followed by its additional volumes.
func AllVolumes(t *Tables, r *Repository) []*Repository {
	return append([]*Repository{r}, FurtherVolumes(t, r)...)
}

// NewestVolume returns the volume of a repository that was added last.
func NewestVolume(t *Tables, r *Repository) *Repository {
	all := AllVolumes(t, r)
	return all[len(all)-1]
}

// CheckWholeRepository returns an error if a row is an additional volume, for requests that need a whole
// repository.
func CheckWholeRepository(t *Tables, r *Repository) error {
	parent, ok := t.Repositories.Get(r.Parent)
	if !ok {
		return nil
	}

	return Errorf(Invalid, "%s is only a volume of repository %s; name the repository instead",
		r.Ref(), parent.Ref())
}

// CanUseVolumes reports whether the program of a node finds all data of the repository with an id.
func CanUseVolumes(t *Tables, n *Node, repository string) bool {
	if !n.Predates(8) {
		return true
	}

	r, ok := t.Repositories.Get(repository)
	return !ok || len(r.Volumes) == 0
}

// VolumeUpdateAdvice says that a node is too old for volumes.
func VolumeUpdateAdvice(n *Node) string {
	return fmt.Sprintf("node %s runs version %s, which can't use repositories with several volumes; update it first",
		n.Name, n.Version)
}

// CheckExtensible returns an error if a repository can't get an additional volume on any storage.
func CheckExtensible(t *Tables, r *Repository) error {
	if err := CheckWholeRepository(t, r); err != nil {
		return err
	}
	if !r.HasData || len(r.Storages) == 0 {
		return Errorf(Conflict, "repository %s is empty, so there is nothing to continue; "+
			"choose its storage with bcm client update --storage-label", r.Ref())
	}
	if len(r.Volumes)+1 >= MaxVolumes {
		return Errorf(Conflict, "repository %s has %d volumes, the most that are possible", r.Ref(), MaxVolumes)
	}
	if n := outdatedNode(t, r); n != nil {
		return Errorf(Conflict, "%s", VolumeUpdateAdvice(n))
	}

	return nil
}

// outdatedNode returns a node that may work on a repository now, but couldn't once it has volumes.
func outdatedNode(t *Tables, r *Repository) *Node {
	for n := range t.Nodes.By("role", RoleBackupManager) {
		if n.Predates(8) {
			return n
		}
	}

	if client := t.EnrolledClient(r.ID); client != nil {
		n, ok := t.Nodes.Get(client.Node)
		if ok && n.Predates(8) {
			return n
		}
	}

	return nil
}
