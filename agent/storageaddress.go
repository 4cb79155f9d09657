package agent

import (
	"errors"

	"bcm/fsm"
)

// errStorageMoved interrupts an attempt that would wait in vain at the old address of its storage.
// The next attempt gets the new one.
var errStorageMoved = errors.New("the storage has a new address")

// storageMoved reports whether the storage of a running attempt has another address in a newer
// version of its order.
func storageMoved(running, newer fsm.Order) bool {
	if running.Repository == nil || newer.Repository == nil || len(running.Repository.Storages) == 0 {
		return false
	}

	used := running.Repository.Storages[0]
	for _, storage := range newer.Repository.Storages {
		if storage.ID == used.ID {
			return storage.Address != used.Address
		}
	}

	return false
}

// volumeMoved reports whether an attempt may be waiting in vain for a further volume, because a newer
// version of its order has another address for it. Attempts that only read may switch to another copy.
func volumeMoved(previous, newer fsm.Order) bool {
	if previous.Repository == nil || newer.Repository == nil {
		return false
	}

	writes := newer.Kind == fsm.BackupOrder || newer.Kind == fsm.PruneOrder
	for i, volume := range previous.Repository.Volumes {
		if i >= len(newer.Repository.Volumes) {
			break
		}

		before, after := volume.Storage, newer.Repository.Volumes[i].Storage
		if before != after && (before.ID == after.ID || writes) {
			return true
		}
	}

	return false
}
