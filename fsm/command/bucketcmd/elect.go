package bucketcmd

import (
	"cmp"
	"maps"

	"bcm/fsm"
	"bcm/fsm/bucket"
	"bcm/fsm/errcode"
	"bcm/fsm/grid"
)

// ElectOwner makes a storage the owner of the bucket that it has reported. It takes the place of
// the previous owner, if there is one.
type ElectOwner struct {
	ID   string    `cbor:"id"`
	Node string    `cbor:"node"`
	From fsm.Fence `cbor:"from,omitzero"` // the fence of the bucket that the plan saw
}

// Apply refuses while the previous owner is online.
func (c *ElectOwner) Apply(tx *fsm.Tx) (string, error) {
	old, ok := tx.Buckets.Get(c.ID)
	if !ok {
		return "", errcode.Missing("bucket", c.ID)
	}

	elected, err := c.candidate(tx, old)
	if err != nil {
		return "", err
	}

	tx.SetObject(bucket.Schema.Name, old.ID, old.Name)
	b, n := *old, *elected
	n.Bucket.Owner = true
	detail := "owner " + n.Name

	if previous, ok := tx.StorageNode(old.Owner); ok {
		detail += ", in place of " + previous.Name
		inherit(&n, previous)
		dismiss(tx, previous.ID)

		moved := old.Report.Location != n.Bucket.Location
		if err := (&takeover{
			tx:   tx,
			from: previous.ID,
			to:   n.ID,
		}).apply(moved); err != nil {
			return "", err
		}

		b.EndOwnership(tx.At, true)
	}

	b.Owner, b.Fence = n.ID, fsm.Fence{Epoch: tx.Epoch(), Index: tx.Index}
	fsm.Put(tx, tx.Buckets, &b)
	fsm.Put(tx, tx.Nodes, &n)
	tx.Detail = detail

	return b.ID, nil
}

// candidate returns the node to elect, or why it can't be elected now.
func (c *ElectOwner) candidate(tx *fsm.Tx, b *bucket.Bucket) (*grid.Node, error) {
	n, ok := tx.Nodes.Get(c.Node)
	owner, hasOwner := tx.Nodes.Get(b.Owner)

	switch {
	case !ok:
		return nil, errcode.Missing("node", c.Node)
	case n.Bucket.StoreID != b.ID:
		return nil, fsm.Errorf(fsm.Conflict, "storage %s does not use bucket %s", n.Name, b.Name)
	case b.Fence != c.From || b.Owner == n.ID:
		return nil, fsm.Errorf(fsm.Conflict, "the owner of bucket %s has changed", b.Name)
	case hasOwner && owner.Up() && owner.Has(grid.RoleStorage):
		return nil, fsm.Errorf(fsm.Conflict, "bucket %s belongs to %s, which is %s", b.Name, owner.Name, owner.Status)
	}

	return n, nil
}

// inherit gives a new owner the settings by which placement has chosen the previous one, so that
// the data stays in the bucket. A node with another name keeps the settings that it has itself.
func inherit(n, previous *grid.Node) {
	first, second := n, previous
	if n.Name == previous.Name {
		first, second = previous, n
	}

	if len(previous.Labels) > 0 {
		labels := make(map[string]string)
		maps.Copy(labels, second.Labels)
		maps.Copy(labels, first.Labels)
		n.Labels = labels
	}

	n.Site = cmp.Or(first.Site, second.Site)
	n.Parallel = cmp.Or(first.Parallel, second.Parallel)
	n.Capacity = previous.Capacity // until its own next report
}

// dismiss records in the row of a node that it no longer owns its bucket.
func dismiss(tx *fsm.Tx, id string) {
	if old, ok := tx.Nodes.Get(id); ok {
		n := *old
		n.Bucket.Owner = false
		n.Capacity = fsm.Capacity{}
		fsm.Put(tx, tx.Nodes, &n)
	}
}
