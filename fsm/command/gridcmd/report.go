package gridcmd

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/bucket"
	"bcm/fsm/catalog"
	"bcm/fsm/check"
	"bcm/fsm/command/catalogcmd"
	"bcm/fsm/grid"
	"bcm/fsm/usage"
)

// ReportNode reports the state of a node. The node sends it when something has changed.
type ReportNode struct {
	ID          string         `cbor:"id"`
	Addresses   grid.Addresses `cbor:"addresses"`
	Version     string         `cbor:"version"`
	Understands int            `cbor:"understands"`
	Capacity    fsm.Capacity   `cbor:"capacity"`
	Slots       int            `cbor:"slots"`
}

// Apply also detects a storage that was rolled back to an older image.
func (c *ReportNode) Apply(tx *fsm.Tx) (string, error) {
	old, err := tx.ReportingNode(c.ID)
	if err != nil {
		return "", err
	}

	n := *old
	n.Capacity, n.MissingDisk = c.Capacity, grid.MissingDisk{}

	switch inBucket := old.Bucket.StoreID != ""; {
	case inBucket && c.Capacity.Began != 0: // only disks have marks
		ChangeStore(tx, old, c.Capacity.Found)
		n.Bucket = bucket.Attachment{}
	case inBucket:
		n.Capacity = BucketCapacity(old, c.Capacity)
	case tx.Version() >= 2 && c.Capacity.OlderThan(old.Capacity):
		recordRollback(tx, old, c.Capacity.Found)
	}

	n.Addresses = c.Addresses
	n.Version = c.Version
	n.Understands = c.Understands

	if c.Slots > 0 && c.Slots <= 1024 {
		n.Slots = c.Slots
	}

	fsm.Put(tx, tx.Nodes, &n)
	return n.ID, nil
}

// maxPathBytes limits a path that a node reports.
const maxPathBytes = 1024

// LeaveNode reports that a node signs off.
type LeaveNode struct {
	ID string `cbor:"id"`

	MissingDisk grid.MissingDisk `cbor:"missing_disk,omitzero" since:"9"`
}

// Apply implements [fsm.Command].
func (c *LeaveNode) Apply(tx *fsm.Tx) (string, error) {
	old, err := tx.ReportingNode(c.ID)
	if err != nil {
		return "", err
	}

	n := *old
	n.Status, n.Sick = grid.Left, false
	n.MissingDisk.Dir = check.Truncate(c.MissingDisk.Dir, maxPathBytes)
	n.MissingDisk.ConfirmFile = check.Truncate(c.MissingDisk.ConfirmFile, maxPathBytes)
	fsm.Put(tx, tx.Nodes, &n)

	return n.ID, nil
}

// recordRollback records that a storage only has the data that was stored there until a
// time; 0 means that it has none. Its copies are made again. For repositories whose
// primary storage it is, it gets the missing data back from the best copy.
func recordRollback(tx *fsm.Tx, n *grid.Node, until fsm.Time) {
	tx.Detail = "its data was put back as of " + until.String()
	for _, r := range slices.Collect(tx.Repositories.By("storage", n.ID)) {
		if !r.HasData {
			continue
		}

		best := bestCopy(tx.Tables, r, n.ID)
		catalogcmd.ChangeRepositoryCopy(tx, r.ID, n.ID, func(replica *catalog.RepositoryCopy) {
			replica.AsOf = 0
			replica.TrimmedAt = 0
			replica.Failures = 0

			if r.Storages[0] != n.ID {
				return
			}

			dataUntil := until
			if best != nil {
				replica.RefillFrom, dataUntil = best.Storage, max(until, best.AsOf)
			}

			if dataUntil < replica.ChangedAt {
				if replica.LostTo == 0 || dataUntil < replica.LostFrom {
					replica.LostFrom = dataUntil
				}
				replica.LostTo = replica.ChangedAt
				catalogcmd.KeepCopiesAfterLoss(tx, r)
				catalogcmd.RecordLoss(tx, r, 0, 0)
			}
		})

		if tx.Version() >= catalog.LossSince {
			catalogcmd.ChangeUsage(tx, r.ID, n.ID, func(u *usage.Copy) {
				u.AskedAt, u.FetchedAt = 0, 0
				if until == 0 {
					u.Report = usage.Report{Repository: r.ID} // an empty storage reports nothing
				}
			})
			catalogcmd.SeekLostData(tx, r.ID)
		}
	}
}

// bestCopy returns the most recent copy of a repository on a storage other than except, nil
// when there is none. A complete copy on a disk wins over one in a bucket, whose downloads cost money.
func bestCopy(t *fsm.Tables, r *catalog.Repository, except string) (best *catalog.RepositoryCopy) {
	for _, id := range r.Storages {
		replica, ok := t.RepositoryCopies.Get(catalog.RepositoryCopyID(r.ID, id))
		if ok && id != except && replica.AsOf != 0 && (best == nil || replica.AsOf > best.AsOf) {
			best = replica
		}
	}

	if best == nil {
		return nil
	}

	if disk := t.DiskInsteadOf(r, best.Storage); disk != "" {
		best, _ = t.RepositoryCopies.Get(catalog.RepositoryCopyID(r.ID, disk))
	}

	return best
}
