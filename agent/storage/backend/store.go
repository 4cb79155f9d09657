package backend

import (
	"context"
	"time"

	"bcm/agent/storage/blob"
	"bcm/fsm"
)

// Store is everything that a storage node needs from a disk or a bucket.
type Store interface {
	Backend
	Purger

	// Capacity returns the space and the state of the store as the node reports them to the cluster.
	// After an error, the result has the parts that could be read.
	Capacity() (fsm.Capacity, error)
	// Namespaces returns the space that each namespace uses, sorted by name.
	Namespaces() []NamespaceUsage
	// Maintain does the store's background work until ctx ends.
	Maintain(ctx context.Context) error
	// Close releases the store. No other call may be in progress.
	Close() error
}

// BucketFormat is the content of the file "format" in the directory of a storage in a bucket.
const BucketFormat = "bcm-bucket-storage"

// Bucket is implemented by a backend that keeps its blobs in a bucket.
type Bucket interface {
	// Report returns the state of the bucket. It sends no request.
	Report() fsm.BucketReport
	// SetOwnership sets or confirms the node's right to change the bucket; nil takes it away. It
	// doesn't block. A right that isn't confirmed expires after a while.
	SetOwnership(*fsm.BucketOwnership)
}

// UnsortedLister is implemented by a backend that has to sort its listings. A client may want only a few of the blobs.
type UnsortedLister interface {
	// ListUnsorted is like List, in any order.
	ListUnsorted(ns, prefix string, asOf time.Time) ([]blob.Info, error)
}

// FullScrubber is implemented by a backend whose Scrub reads only a sample of the blobs.
type FullScrubber interface {
	// ScrubFully is like Scrub, but reads every blob.
	ScrubFully(
		ctx context.Context,
		ns, run string,
		t Throttle,
		progress func(done, all ScrubReport),
	) (ScrubReport, error)
}
