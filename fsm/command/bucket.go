package command

import (
	"fmt"
	"slices"
	"strings"

	"bcm/internal/advice"

	"bcm/fsm"
	"bcm/fsm/table"
)

// keepBucket is called when a node is removed. If the node owns a bucket, it keeps the bucket's row for a new
// owner and returns true. It drops the row instead if a user removes the node, no repository has data in the
// bucket, and no other node uses it.
func keepBucket(tx *fsm.Tx, n *fsm.Node) bool {
	old, ok := tx.BucketOf(n.ID)
	if !ok {
		return false
	}

	wanted := tx.AuthorUser() == nil || tx.Nodes.Count("bucket", old.ID) > 1
	if !wanted && tx.RepositoryWithDataOn(n.ID) == nil {
		fsm.Drop(tx, tx.Buckets, old.ID)
		return false
	}

	b := *old
	b.Removed = &fsm.RemovedOwner{
		Name:     n.Name,
		Site:     n.Site,
		Labels:   n.Labels,
		Parallel: n.Parallel,
		Draining: n.Mode == fsm.Draining,
		LastSeen: tx.At,
	}
	if n.Status == fsm.Offline {
		b.Removed.LastSeen = max(n.LastSeen, n.CreatedAt)
	}

	fsm.Put(tx, tx.Buckets, &b)

	return true
}

// replaceLostStorage removes an offline bucket storage when a new storage joins under the same name. The new
// node gets the repositories only after it has reported the same bucket.
func (c *JoinNode) replaceLostStorage(tx *fsm.Tx) error {
	old, ok := tx.Nodes.Named(c.Node.Name)
	if !ok || old.ID == c.Node.ID || !old.InBucket() || !slices.Contains(c.Node.Roles, fsm.RoleStorage) {
		return nil
	}

	switch {
	case tx.ReplaysBefore(8):
		return nil
	case !old.Bucket.Owner && tx.RepositoryWithDataOn(old.ID) != nil:
		return nil // its data is not in the bucket, so only a user may remove it
	case old.Up():
		return fsm.Errorf(fsm.Conflict, "storage %s exists already and is %s; "+
			"if its machine is lost, join again in a moment, when it counts as offline; otherwise use another name",
			old.Ref(), old.Status)
	case old.Has(fsm.RoleManager) || old.Has(fsm.RoleSesam):
		return fsm.Errorf(fsm.Conflict, "storage %s exists already and has further roles; "+
			"if its machine is lost, remove it and join again: bcm storage remove %s --force", old.Ref(),
			advice.Quote(old.Name))
	}

	return replaceNode(tx, old, c.Node.ID)
}

// bucketCapacity returns the capacity that the state keeps for a storage in a bucket. For a bucket without a
// limit, only Used and Lost are set. It is zero for any node but the owner, so that the data is counted once.
func bucketCapacity(n *fsm.Node, reported fsm.Capacity) fsm.Capacity {
	if reported == fsm.PendingBucket {
		reported = n.Capacity // an owner that has restarted keeps its last capacity
	}

	switch {
	case !n.Bucket.Owner || reported == fsm.PendingBucket:
		return fsm.Capacity{}
	case reported.Total >= fsm.UnlimitedBucket:
		return fsm.Capacity{Used: reported.Used, Lost: reported.Lost}
	}

	return reported
}

// changeStore records that a storage now keeps its blobs in another place, and no longer has those in its last
// bucket or directory. If the storage returns to a bucket that it used before, until is when it left that
// bucket; otherwise it is 0. The caller stores the node's row.
func changeStore(tx *fsm.Tx, n *fsm.Node, until table.Time) {
	if old, ok := tx.BucketOf(n.ID); ok {
		b := *old
		b.EndOwnership(tx.At, false)
		fsm.Put(tx, tx.Buckets, &b)
	}

	for _, u := range slices.Collect(tx.Usages.By("storage", n.ID)) {
		if u.Old {
			fsm.Drop(tx, tx.Usages, u.ID)
			continue
		}

		changeUsage(tx, u.Repository, n.ID, func(c *fsm.CopyUsage) {
			c.UsageReport = fsm.UsageReport{Repository: u.Repository}
		})
	}

	for _, c := range slices.Collect(tx.RepositoryCopies.By("storage", n.ID)) {
		if c.LostTo != 0 && c.LostTo <= until && c.CreatedAt <= until {
			// The data was recorded as lost only because the storage had left this bucket, to which it now
			// returns.
			changeRepositoryCopy(tx, c.Repository, n.ID, func(c *fsm.RepositoryCopy) {
				c.LostFrom, c.LostTo = 0, 0
			})
		}
	}

	recordRollback(tx, n, until)
}

// RemoveBucket gives up a bucket that has no storage any more. Its repositories continue as after
// the loss of a disk. Nothing in the bucket is deleted.
type RemoveBucket struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

// Apply refuses while a node of the grid uses the bucket.
func (c *RemoveBucket) Apply(tx *fsm.Tx) (string, error) {
	b, err := fsm.FindEditable(tx, tx.Buckets, "bucket", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}

	for n := range tx.Nodes.By("bucket", b.ID) {
		return "", fsm.Errorf(fsm.Conflict, "storage %s uses bucket %s; drain and remove that node first",
			n.Ref(), b.Name)
	}

	tx.Detail, tx.Mentions = describeBucketRemoval(tx.Tables, b.ID), ReasonMentions(tx.Tables, c)
	fsm.Drop(tx, tx.Buckets, b.ID)

	for _, u := range slices.Collect(tx.Usages.By("storage", b.Owner)) {
		fsm.Drop(tx, tx.Usages, u.ID)
	}

	recordRemoval(tx, b.Owner)

	for _, r := range slices.Collect(tx.Repositories.By("storage", b.Owner)) {
		// Plans reconsider only the repositories that have changed.
		changeRepository(tx, r.ID, func(*fsm.Repository) {})
	}

	return b.ID, nil
}

// AcknowledgeTampering records that a user has seen the foreign changes in a bucket that its
// storage has found so far, and a weakening of its locks.
type AcknowledgeTampering struct {
	ID string `cbor:"id"`
}

// Apply implements [fsm.Command].
func (c *AcknowledgeTampering) Apply(tx *fsm.Tx) (string, error) {
	old, err := fsm.FindEditable(tx, tx.Buckets, "bucket", c.ID, 0)
	if err != nil {
		return "", err
	}

	if !old.IsTamperedWith() && old.Weakened.At == 0 {
		return "", fsm.Errorf(fsm.Conflict,
			"bucket %s has no new signs of tampering, so there is nothing to acknowledge",
			old.Name)
	}

	b := *old
	b.Weakened = fsm.LockWeakening{}

	var details []string
	if old.IsTamperedWith() {
		b.Acknowledged = b.Report.Tampering.LastSeen
		details = append(details, fsm.Plural(int(b.Report.Tampering.Objects), "object"))
	}
	if text := old.WeakeningText(); text != "" {
		details = append(details, text)
	}

	fsm.Put(tx, tx.Buckets, &b)
	tx.Detail = strings.Join(details, "; ")

	return b.ID, nil
}

const reportKind = "bucket.report"

// ReportBucket reports the bucket of the storage that sends it.
type ReportBucket struct {
	Report fsm.BucketReport `cbor:"report"`
}

// Apply stores the report, unless another node owns the bucket. A storage that had a disk or another bucket
// before no longer has the data that it kept there.
func (c *ReportBucket) Apply(tx *fsm.Tx) (string, error) {
	n, ok := tx.Nodes.Get(tx.AuthorNode())
	if !ok || !slices.Contains(n.Allowed, fsm.RoleStorage) {
		return "", fsm.Errorf(fsm.Denied, "node %s is not a storage", tx.NodeName(tx.AuthorNode()))
	}
	if err := c.Report.Validate(); err != nil {
		return "", err
	}

	report := c.Report.Truncated()
	b := fsm.Bucket{ID: report.StoreID}
	if old, ok := tx.Buckets.Get(b.ID); ok {
		b = *old
	}

	if b.Owner == "" || b.Owner == n.ID {
		weaker := !tx.ReplaysBefore(9) && b.NoteLocks(report.Locks, tx.At)
		b.Name = report.Location.String()
		b.Report, b.ReportedAt = report, tx.At
		fsm.Put(tx, tx.Buckets, &b)

		if weaker { // other reports are too frequent for the audit trail
			tx.SetObject(fsm.BucketSchema.Name, b.ID, b.Name)
			tx.Detail = b.WeakeningText()
			tx.RecordEntry(fsm.Entry{By: tx.By, Kind: reportKind}, nil)
		}
	}

	if n.Bucket.StoreID != b.ID {
		changeStore(tx, n, b.LeftBy(n.ID))
	}

	attach(tx, n, &report, b.Owner == n.ID)

	return b.ID, nil
}

// attach copies the facts that the placement of repositories needs from a report to the row of its node.
func attach(tx *fsm.Tx, old *fsm.Node, report *fsm.BucketReport, isOwner bool) {
	n := *old
	n.Bucket = fsm.BucketAttachment{
		StoreID:  report.StoreID,
		Location: report.Location,
		Owner:    isOwner,
		Outage:   report.Outage,
	}
	if len(report.Check.Problems) > 0 {
		n.Bucket.Problem = report.Check.Problems[0]
	}

	if n.Bucket != old.Bucket {
		n.Capacity = bucketCapacity(&n, n.Capacity)
		fsm.Put(tx, tx.Nodes, &n)
	}
}

// describeBucketRemoval returns "" for a bucket without data.
func describeBucketRemoval(t *fsm.Tables, id string) string {
	b, ok := t.Buckets.Get(id)
	if !ok {
		return ""
	}

	if r := t.RepositoryWithDataOn(b.Owner); r != nil {
		return fmt.Sprintf("it gives up bucket %s, which has data of repository %s", b.Name, r.Name)
	}

	return ""
}
