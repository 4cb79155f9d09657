package bucket

import "bcm/fsm/run"

// Ownership is part of the standing order of the one storage that may change a bucket: store blobs,
// renew locks and delete objects.
type Ownership struct {
	StoreID string    `cbor:"store"`
	Fence   run.Fence `cbor:"fence"` // greater than that of every earlier owner
}
