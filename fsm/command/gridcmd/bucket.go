package gridcmd

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/bucket"
	"bcm/fsm/catalog"
	"bcm/fsm/command/catalogcmd"
	"bcm/fsm/grid"
	"bcm/fsm/usage"
)

// keepBucket lets the bucket of a node that is being removed wait for another node, and reports
// whether it does. A bucket without repositories is dropped, unless another node is about to use it.
func keepBucket(tx *fsm.Tx, n *grid.Node) bool {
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
	b.Removed = &bucket.RemovedOwner{
		Name:     n.Name,
		Site:     n.Site,
		Labels:   n.Labels,
		Parallel: n.Parallel,
		Draining: n.Mode == grid.Draining,
		LastSeen: tx.At,
	}
	if n.Status == grid.Offline {
		b.Removed.LastSeen = max(n.LastSeen, n.CreatedAt)
	}

	fsm.Put(tx, tx.Buckets, &b)

	return true
}

// replaceLostStorage removes a storage in a bucket whose name a new storage has. The new one gets
// the repositories only after it has reported the same bucket.
func (c *JoinNode) replaceLostStorage(tx *fsm.Tx) error {
	old, ok := tx.Nodes.Named(c.Node.Name)
	if !ok || old.ID == c.Node.ID || !old.InBucket() || !slices.Contains(c.Node.Roles, grid.RoleStorage) {
		return nil
	}

	switch {
	case tx.Version() < bucket.Since:
		return nil
	case !old.Bucket.Owner && tx.RepositoryWithDataOn(old.ID) != nil:
		return nil // its data is not in the bucket, so only a user may remove it
	case old.Up():
		return fsm.Errorf(fsm.Conflict, "storage %s exists already and is %s; "+
			"if its machine is lost, join again in a moment, when it counts as offline; otherwise use another name",
			old.Name, old.Status)
	case old.Has(grid.RoleManager) || old.Has(grid.RoleSesam):
		return fsm.Errorf(fsm.Conflict, "storage %s exists already and has further roles; "+
			"if its machine is lost, remove it and join again: bcm node remove %s --force", old.Name, old.Name)
	}

	return replaceNode(tx, old, c.Node.ID)
}

// BucketCapacity returns the capacity that the state keeps for a storage in a bucket. Without a
// limit, only the used bytes are set. The data counts only for the owner.
func BucketCapacity(n *grid.Node, reported fsm.Capacity) fsm.Capacity {
	if reported == grid.PendingBucket {
		reported = n.Capacity // an owner that has restarted
	}

	switch {
	case !n.Bucket.Owner || reported == grid.PendingBucket:
		return fsm.Capacity{}
	case reported.Total >= bucket.Unlimited:
		return fsm.Capacity{Used: reported.Used, Lost: reported.Lost}
	}

	return reported
}

// ChangeStore records that a storage now keeps its blobs in another place, and no longer has those
// in its last bucket or directory. until is when it last used the new place, 0 if never. The caller
// stores the node's row.
func ChangeStore(tx *fsm.Tx, n *grid.Node, until fsm.Time) {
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

		catalogcmd.ChangeUsage(tx, u.Repository, n.ID, func(c *usage.Copy) {
			c.Report = usage.Report{Repository: u.Repository}
		})
	}

	for _, c := range slices.Collect(tx.RepositoryCopies.By("storage", n.ID)) {
		if c.LostTo != 0 && c.LostTo <= until && c.CreatedAt <= until {
			// The data counted as lost because the storage had left this place.
			catalogcmd.ChangeRepositoryCopy(tx, c.Repository, n.ID, func(c *catalog.RepositoryCopy) {
				c.LostFrom, c.LostTo = 0, 0
			})
		}
	}

	recordRollback(tx, n, until)
}
