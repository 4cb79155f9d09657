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
