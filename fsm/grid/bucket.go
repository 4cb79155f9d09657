package grid

import (
	"fmt"

	"bcm/fsm/bucket"
	"bcm/fsm/result"
)

// PendingBucket is the capacity that a storage in a bucket reports until it is the owner. It has
// only fields that every version stores, and managers that know no buckets see a full disk.
var PendingBucket = result.Capacity{Total: 1}

// InBucket reports whether the node is a storage that keeps its blobs in a bucket.
func (n *Node) InBucket() bool { return n.Bucket.StoreID != "" || n.Capacity == PendingBucket }

// Serves reports whether runs can use the node as a storage now. A draining storage gets no new
// repositories, but still serves those that it has.
func (n *Node) Serves() bool { return n.Up() && n.Mode != Maintenance && n.WhyBucketUnusable() == "" }

// TakesData reports whether runs can write to the node as a storage now. They may still read a sick one.
func (n *Node) TakesData() bool { return n.Serves() && !n.Sick }

// WhyBucketUnusable returns why a storage can't serve blobs from its bucket, "" if it can or if it
// has a disk.
func (n *Node) WhyBucketUnusable() string {
	switch {
	case !n.InBucket():
		return ""
	case n.Bucket.StoreID == "":
		return fmt.Sprintf("its bucket is not registered yet, "+
			"which needs all managers to understand version %d of the stored formats", bucket.Since)
	case !n.Bucket.Owner:
		return fmt.Sprintf("it is not the owner of bucket %s; only one storage at a time uses a bucket and prefix",
			n.Bucket.Location)
	case n.Bucket.Outage.Since != 0:
		return fmt.Sprintf("its bucket %s is unavailable: %s", n.Bucket.Location, n.Bucket.Outage.Reason)
	}

	return ""
}
