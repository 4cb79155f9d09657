package bucketcmd

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/bucket"
	"bcm/fsm/command/gridcmd"
	"bcm/fsm/grid"
)

const reportKind = "bucket.report"

// ReportBucket reports the bucket of the storage that sends it.
type ReportBucket struct {
	Report bucket.Report `cbor:"report"`
}

// Apply stores the report, unless another node owns the bucket. A storage that had a disk or
// another bucket before has lost its data.
func (c *ReportBucket) Apply(tx *fsm.Tx) (string, error) {
	n, ok := tx.Nodes.Get(tx.AuthorNode())
	if !ok || !slices.Contains(n.Allowed, grid.RoleStorage) {
		return "", fsm.Errorf(fsm.Denied, "node %s is not a storage", tx.NodeName(tx.AuthorNode()))
	}
	if err := c.Report.Validate(); err != nil {
		return "", err
	}

	report := c.Report.Truncated()
	b := bucket.Bucket{Meta: fsm.Meta{ID: report.StoreID}}
	if old, ok := tx.Buckets.Get(b.ID); ok {
		b = *old
	}

	if b.Owner == "" || b.Owner == n.ID {
		weaker := tx.Version() >= bucket.WeakeningSince && b.NoteLocks(report.Locks, tx.At)
		b.Name = report.Location.String()
		b.Report, b.ReportedAt = report, tx.At
		fsm.Put(tx, tx.Buckets, &b)

		if weaker { // other reports are too frequent for the audit trail
			tx.SetObject(bucket.Schema.Name, b.ID, b.Name)
			tx.Detail = b.WeakeningText()
			tx.RecordEntry(fsm.Entry{By: tx.By, Kind: reportKind}, nil)
		}
	}

	if n.Bucket.StoreID != b.ID {
		gridcmd.ChangeStore(tx, n, b.LeftBy(n.ID))
	}

	attach(tx, n, &report, b.Owner == n.ID)

	return b.ID, nil
}

// attach copies the facts that placement needs from a report to the row of its node.
func attach(tx *fsm.Tx, old *grid.Node, report *bucket.Report, isOwner bool) {
	n := *old
	n.Bucket = bucket.Attachment{
		StoreID:  report.StoreID,
		Location: report.Location,
		Owner:    isOwner,
		Outage:   report.Outage,
	}
	if len(report.Check.Problems) > 0 {
		n.Bucket.Problem = report.Check.Problems[0]
	}

	if n.Bucket != old.Bucket {
		n.Capacity = gridcmd.BucketCapacity(&n, n.Capacity)
		fsm.Put(tx, tx.Nodes, &n)
	}
}
