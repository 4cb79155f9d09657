package fsm

import (
	"fmt"

	"bcm/fsm/table"
)

// A bucket's access keys and the mode and period of its object locks are in the storage's own configuration,
// so that nobody can change them through the cluster. The storage reports the mode and the period, but never
// the access keys.

// PendingBucket is the capacity that a storage in a bucket reports until it is the owner. It uses only fields
// that every version stores. Managers too old to know buckets take it for a full disk, and so place nothing
// there.
var PendingBucket = Capacity{Total: 1}

// InBucket reports whether the node is a storage that keeps its blobs in a bucket.
func (n *Node) InBucket() bool { return n.Bucket.StoreID != "" || n.Capacity == PendingBucket }

// Serves reports whether runs can use the node as a storage now. A draining storage gets no new
// repositories, but still serves those that it has.
func (n *Node) Serves() bool {
	return n.HasDisk() && n.Mode != Maintenance && n.WhyBucketUnusable() == ""
}

// TakesData reports whether runs can write to the node as a storage now. A sick node, which can't write to its
// disk, may still be read.
func (n *Node) TakesData() bool { return n.Serves() && !n.Sick }

// WhyBucketUnusable returns why a storage can't serve blobs from its bucket, "" if it can or if it
// has a disk.
func (n *Node) WhyBucketUnusable() string {
	switch {
	case !n.InBucket():
		return ""
	case n.Bucket.StoreID == "":
		return fmt.Sprintf("its bucket is not registered yet, "+
			"which needs all managers to understand version %d of the stored formats", 8)
	case !n.Bucket.Owner:
		return fmt.Sprintf("it is not the owner of bucket %s; only one storage at a time uses a bucket and prefix",
			n.Bucket.Location)
	case n.Bucket.Outage.Since != 0:
		return fmt.Sprintf("its bucket %s is unavailable: %s", n.Bucket.Location, n.Bucket.Outage.Reason)
	}

	return ""
}

// Bucket is the data below one prefix of a bucket. The row stays when the node that serves it is removed.
type Bucket struct {
	table.Meta              // ID is the StoreID of the report
	Name       string       `cbor:"name"` // see [BucketLocation.String]; two rows may have the same
	Report     BucketReport `cbor:"report"`
	ReportedAt table.Time   `cbor:"reported_at"`

	// Owner is the id of the one storage that may change the bucket, "" if there is none. Repositories refer
	// to the bucket by this id, so it stays when the node is removed, until another node takes its place.
	Owner   string        `cbor:"owner,omitempty"`
	Fence   Fence         `cbor:"fence,omitzero"`    // of the owner's election
	Removed *RemovedOwner `cbor:"removed,omitempty"` // set while the owner is a removed node
	Former  []FormerOwner `cbor:"former,omitempty"`  // the last one is the most recent

	// Acknowledged is the [Tampering.LastSeen] that a user has taken note of.
	Acknowledged table.Time `cbor:"acknowledged,omitempty"`
	// Weakened is set from when the object locks are weakened until a user acknowledges that, or the earlier
	// locks are configured again.
	Weakened LockWeakening `cbor:"weakened,omitzero" since:"9"`
}

// RemovedOwner keeps the settings of a removed owner that decide where repositories are placed, for the node
// that replaces it.
type RemovedOwner struct {
	Name     string            `cbor:"name"`
	Site     string            `cbor:"site,omitempty"`
	Labels   map[string]string `cbor:"labels,omitempty"`
	Parallel int               `cbor:"parallel,omitempty"`
	Draining bool              `cbor:"draining,omitempty"`
	LastSeen table.Time        `cbor:"last_seen"`
}

// FormerOwner is a node that has owned a bucket.
type FormerOwner struct {
	Node  string     `cbor:"node"`
	Until table.Time `cbor:"until"`
	// Replaced is true if the next owner took over its repositories. Otherwise the node has kept
	// them and stores its blobs elsewhere.
	Replaced bool `cbor:"replaced,omitempty"`
}

// maxFormerOwners is the number of former owners that a bucket remembers.
const maxFormerOwners = 32

// BucketSchema describes the table and its indexes.
var BucketSchema = table.Define(table.Schema[Bucket]{
	Name:  "buckets",
	Meta:  func(b *Bucket) *table.Meta { return &b.Meta },
	Label: func(b *Bucket) *string { return &b.Name },
	Since: 8,
	Indexes: []table.Index[Bucket]{
		table.ByText("owner", func(b *Bucket) *string { return &b.Owner }, func(b *Bucket) bool {
			return b.Owner != ""
		}),
	},
	Texts: func(b *Bucket, emit func(string)) { emit(b.Report.Location.Endpoint) },
})

// NewTable returns an empty table for these rows.
func (*Bucket) NewTable() table.Any { return table.New(BucketSchema) }

// IsTamperedWith reports whether the storage has found changes in the bucket that it didn't make, and that no
// user has acknowledged.
func (b *Bucket) IsTamperedWith() bool { return b.Report.Tampering.LastSeen > b.Acknowledged }

// EndOwnership moves the owner to the list of former owners, and leaves the bucket without one.
func (b *Bucket) EndOwnership(now table.Time, replaced bool) {
	kept := b.Former[max(0, len(b.Former)-maxFormerOwners+1):]
	b.Former = append(kept[:len(kept):len(kept)], FormerOwner{
		Node:     b.Owner,
		Until:    now,
		Replaced: replaced,
	})

	b.Owner, b.Removed = "", nil
}

// LeftBy returns when a node stopped using the bucket, 0 unless it was the last owner.
func (b *Bucket) LeftBy(node string) table.Time {
	if b.Owner != "" || len(b.Former) == 0 {
		return 0
	}

	if last := b.Former[len(b.Former)-1]; last.Node == node {
		return last.Until
	}

	return 0
}

// Ownership returns the part of the owner's standing order that confirms its election. A restored state
// doesn't know of elections after its copy was made, so in a newer epoch the fence is raised above all of
// them.
func (b *Bucket) Ownership(epoch uint64) *BucketOwnership {
	if b.Fence.Epoch < epoch {
		return &BucketOwnership{StoreID: b.ID, Fence: Fence{Epoch: epoch}}
	}

	return &BucketOwnership{StoreID: b.ID, Fence: b.Fence}
}

// BucketAttachment is the part of a node's row that says which bucket it uses. It has only what the placement
// of repositories depends on, so that the row seldom changes. It is zero for a storage on a disk.
type BucketAttachment struct {
	StoreID  string         `cbor:"store"`
	Location BucketLocation `cbor:"location"`
	Owner    bool           `cbor:"owner,omitempty"`
	Outage   BucketOutage   `cbor:"outage,omitzero"`
	Problem  string         `cbor:"problem,omitempty"` // the first problem of the last check
}

// BucketOwnership is part of the standing order of the one storage that may change a bucket: store blobs,
// renew locks and delete objects.
type BucketOwnership struct {
	StoreID string `cbor:"store"`
	Fence   Fence  `cbor:"fence"` // greater than that of every earlier owner
}
