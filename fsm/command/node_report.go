package command

import (
	"encoding/json"
	"slices"
	"strconv"

	"bcm/fsm"
	"bcm/fsm/table"
)

// ReadClaim parses the claim of a node's request. The instance is empty for older programs,
// which send no claim.
func ReadClaim(node, header string) *fsm.ClaimNode {
	var text fsm.InstanceHeaderValue
	if header == "" || json.Unmarshal([]byte(header), &text) != nil {
		return &fsm.ClaimNode{ID: node}
	}

	return &fsm.ClaimNode{
		ID:       node,
		Instance: text.ID,
		Before:   text.PreviousID,
		Ended:    text.Ended,
		Place:    fsm.Truncate(text.Location, fsm.MaxLocationBytes),
		Machine:  text.Machine.Truncated(),
	}
}

// ClaimChangesState reports whether the state has to record a process's claim.
func ClaimChangesState(n *fsm.Node, c *fsm.ClaimNode, now table.Time) bool {
	_, changed := fsm.InstancesAfterClaim(n, c, now)
	return changed
}

// ReportNode reports the state of a node. The node sends it when something has changed.
type ReportNode struct {
	ID          string        `cbor:"id"`
	Addresses   fsm.Addresses `cbor:"addresses"`
	Version     string        `cbor:"version"`
	Understands int           `cbor:"understands"`
	Capacity    fsm.Capacity  `cbor:"capacity"`
	Slots       int           `cbor:"slots"`

	Trust fsm.Trust `cbor:"trust,omitzero" since:"11"`

	Machine fsm.Machine `cbor:"machine,omitzero" since:"15"` // of a node without claims, such as a manager

	Disk fsm.DiskReport `cbor:"disk,omitzero" since:"17"`
}

// Apply also detects a storage that was rolled back to an older image.
func (c *ReportNode) Apply(tx *fsm.Tx) (string, error) {
	old, err := tx.ReportingNode(c.ID)
	if err != nil {
		return "", err
	}

	n := *old
	n.Capacity, n.MissingDisk = c.Capacity, fsm.MissingDisk{}

	switch inBucket := old.Bucket.StoreID != ""; {
	case c.Disk.IsRemovable && !c.Disk.IsOpen:
		n.Capacity = old.Capacity
	case inBucket && c.Capacity.Began != 0: // only disks have marks
		changeStore(tx, old, c.Capacity.Found)
		n.Bucket = fsm.BucketAttachment{}
	case inBucket:
		n.Capacity = bucketCapacity(old, c.Capacity)
	case !tx.ReplaysBefore(2) && c.Capacity.OlderThan(old.Capacity):
		recordRollback(tx, old, c.Capacity.Found)
	}

	n.Addresses = c.Addresses
	n.Version = c.Version
	n.Understands = c.Understands
	n.Trust = fsm.Trust{Roots: fsm.Truncate(c.Trust.Roots, 255), Signer: fsm.Truncate(c.Trust.Signer, 255)}

	if n.Instance == nil && c.Machine.IsKnown() {
		n.Machine = c.Machine.Truncated()
	}
	if c.Slots > 0 && c.Slots <= 1024 {
		n.Slots = c.Slots
	}

	if n.Has(fsm.RoleStorage) {
		recordDisk(tx, &n, c.Disk)
	}

	fsm.Put(tx, tx.Nodes, &n)
	if n.Has(fsm.RoleStorage) && !n.IsRemovable() {
		tx.RecordUsedSpace(n.ID, n.Capacity.Used)
	}

	return n.ID, nil
}

// maxPathBytes limits a path that a node reports.
const maxPathBytes = 1024

// LeaveNode reports that a node signs off.
type LeaveNode struct {
	ID string `cbor:"id"`

	MissingDisk fsm.MissingDisk `cbor:"missing_disk,omitzero" since:"9"`
}

// Apply implements [fsm.Command].
func (c *LeaveNode) Apply(tx *fsm.Tx) (string, error) {
	old, err := tx.ReportingNode(c.ID)
	if err != nil {
		return "", err
	}

	n := *old
	n.Status, n.Sick = fsm.Left, false
	if old.Up() && !tx.ReplaysBefore(15) {
		n.LastSeen = max(n.LastSeen, tx.At)
	}

	n.MissingDisk.Dir = fsm.Truncate(c.MissingDisk.Dir, maxPathBytes)
	n.MissingDisk.ConfirmFile = fsm.Truncate(c.MissingDisk.ConfirmFile, maxPathBytes)
	fsm.Put(tx, tx.Nodes, &n)

	return n.ID, nil
}

// recordRollback records that a storage only has the data that was stored there until a
// time; 0 means that it has none. Its copies are made again. For repositories whose
// primary storage it is, it gets the missing data back from the best copy.
func recordRollback(tx *fsm.Tx, n *fsm.Node, until table.Time) {
	tx.Detail = "its data was put back as of " + until.String()
	forgetLeftovers(tx, n.ID)

	for _, r := range slices.Collect(tx.Repositories.By("storage", n.ID)) {
		if !r.HasData {
			continue
		}

		best := refillSource(tx.Tables, r, n.ID)
		changeRepositoryCopy(tx, r.ID, n.ID, func(replica *fsm.RepositoryCopy) {
			replica.AsOf = 0
			replica.TrimmedAt = 0
			replica.Failures = 0

			if r.Primary() != n.ID {
				return
			}

			dataUntil := until
			if best != nil {
				replica.RefillFrom, dataUntil = best.Storage, max(until, best.AsOf)
			}

			if dataUntil < replica.ChangedAt {
				keepCopiesAfterLoss(tx, r)
				if tx.ReplaysBefore(14) {
					recordLossInCopy(tx, r, replica, dataUntil)
				} else {
					recordLoss(tx, r, dataUntil, replica.ChangedAt)
				}
			}
		})

		if !tx.ReplaysBefore(9) {
			changeUsage(tx, r.ID, n.ID, func(u *fsm.CopyUsage) {
				u.AskedAt, u.FetchedAt = 0, 0
				if until == 0 {
					u.UsageReport = fsm.UsageReport{Repository: r.ID} // an empty storage reports nothing
				}
			})
			seekLostData(tx, r.ID)
		}
	}
}

// refillSource returns the copy from which a storage that was rolled back gets its data, nil if there is none.
func refillSource(t *fsm.Tables, r *fsm.Repository, storage string) *fsm.RepositoryCopy {
	if t.ReplaysBefore(14) {
		return newestCopy(t, r, storage)
	}

	sources := slices.DeleteFunc(t.Sources(r), func(c fsm.Replica) bool { return c.AsOf == 0 })
	if len(sources) == 0 {
		return nil
	}

	ready := slices.IndexFunc(sources, func(c fsm.Replica) bool { return c.IsComplete() && c.IsAvailable() })
	return sources[max(0, ready)].RepositoryCopy
}

const (
	rewindKind = "cluster.rewind"
	// maxEpoch is above all real epochs, which are at most a time in seconds.
	maxEpoch = 1 << 32
)

// ReportRewind names the newest state that a storage has seen. The storage sends it when the cluster
// may have an older one.
type ReportRewind struct {
	Seen fsm.Witness `cbor:"seen"`
}

// Apply begins a new epoch if the state has gone back, as a restore does. So the nodes accept its
// orders, and report again what it has lost.
func (c *ReportRewind) Apply(tx *fsm.Tx) (string, error) {
	n, ok := tx.Nodes.Get(tx.AuthorNode())
	if !ok || !slices.Contains(n.Allowed, fsm.RoleStorage) {
		return "", fsm.Errorf(fsm.Denied, "node %s is not a storage", tx.NodeName(tx.AuthorNode()))
	}
	if c.Seen.Epoch > maxEpoch || len(c.Seen.Event)+len(c.Seen.Trail) > 64 {
		return "", fsm.Errorf(fsm.Invalid, "no cluster had such a state")
	}
	if !tx.WentBack(c.Seen) {
		return n.ID, nil
	}

	tx.SetClusterObject()
	epoch := strconv.AppendUint(nil, c.Seen.Epoch+1, 10)
	fsm.Put(tx, tx.Settings, &fsm.Setting{ID: fsm.RecoveryEpoch, Value: epoch})
	fsm.Put(tx, tx.Settings, &fsm.Setting{ID: fsm.RewindSetting, Value: table.MustEncode(&c.Seen)})

	tx.Detail = "the state went back: storage " + n.Name + " has seen one of " + c.Seen.At.String()
	tx.RecordEntry(fsm.Entry{Kind: rewindKind, By: tx.By}, nil)

	return n.ID, nil
}
