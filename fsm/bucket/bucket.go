package bucket

import (
	"bcm/fsm/run"
	"bcm/fsm/table"
)

// Bucket is the data below one prefix of a bucket. It outlasts the nodes that serve it.
type Bucket struct {
	table.Meta            // ID is the StoreID of the report
	Name       string     `cbor:"name"` // see [Location.String]; two rows may have the same
	Report     Report     `cbor:"report"`
	ReportedAt table.Time `cbor:"reported_at"`

	// Owner is the id of the storage that the state names wherever it means this data, "" if there
	// is none. It stays when the node is removed, until another node takes its place.
	Owner   string        `cbor:"owner,omitempty"`
	Fence   run.Fence     `cbor:"fence,omitzero"`    // of the owner's election
	Removed *RemovedOwner `cbor:"removed,omitempty"` // set while the owner is a removed node
	Former  []FormerOwner `cbor:"former,omitempty"`  // the last one is the most recent

	// Acknowledged is the [Tampering.LastSeen] that a user has taken note of.
	Acknowledged table.Time `cbor:"acknowledged,omitempty"`
	// Weakened is set until a user acknowledges it, or the earlier locks are configured again.
	Weakened Weakening `cbor:"weakened,omitzero" since:"9"`
}

// RemovedOwner keeps what placement knew about an owner, for the node that replaces it.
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

// Schema describes the table and its indexes.
var Schema = table.Define(table.Schema[Bucket]{
	Name:  "buckets",
	Meta:  func(b *Bucket) *table.Meta { return &b.Meta },
	Label: func(b *Bucket) *string { return &b.Name },
	Since: Since,
	Indexes: []table.Index[Bucket]{
		table.ByText("owner", func(b *Bucket) *string { return &b.Owner }, func(b *Bucket) bool {
			return b.Owner != ""
		}),
	},
	Texts: func(b *Bucket, emit func(string)) { emit(b.Report.Location.Endpoint) },
})

// NewTable returns an empty table for these rows.
func (*Bucket) NewTable() table.Any { return table.New(Schema) }

// IsTamperedWith reports whether the storage has found foreign changes that no user has
// acknowledged.
func (b *Bucket) IsTamperedWith() bool { return b.Report.Tampering.LastSeen > b.Acknowledged }

// EndOwnership makes the owner a former one.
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

// Ownership returns the owner's mandate in a recovery epoch. A restored state doesn't know the
// elections after its copy was made, so each new epoch raises the fence above all of them.
func (b *Bucket) Ownership(epoch uint64) *Ownership {
	if b.Fence.Epoch < epoch {
		return &Ownership{StoreID: b.ID, Fence: run.Fence{Epoch: epoch}}
	}

	return &Ownership{StoreID: b.ID, Fence: b.Fence}
}

// Attachment is the part of a node's row that says which bucket it uses. It has only what
// placement depends on, so that the row seldom changes. It is zero for a storage on a disk.
type Attachment struct {
	StoreID  string   `cbor:"store"`
	Location Location `cbor:"location"`
	Owner    bool     `cbor:"owner,omitempty"`
	Outage   Outage   `cbor:"outage,omitzero"`
	Problem  string   `cbor:"problem,omitempty"` // the first problem of the last check
}
