package fsm

import "slices"

// Nearby says which storages are on the file systems that a backup has read.
type Nearby struct {
	Disks    []uint64 `cbor:"disks,omitempty"`    // see [Capacity.DiskID]; they count until the machine reboots
	Storages []string `cbor:"storages,omitempty"` // ids of those that were on one of them
}

// SharesDiskWith reports whether a storage is on a file system that the backup has read, or was so at that time.
func (b *Backup) SharesDiskWith(storage *Node) bool {
	nearby := ValueOf(b.Nearby)
	isThereNow := storage.Capacity.DiskID != 0 && slices.Contains(nearby.Disks, storage.Capacity.DiskID)

	return isThereNow || slices.Contains(nearby.Storages, storage.ID)
}
