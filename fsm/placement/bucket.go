package placement

import (
	"fmt"
	"iter"
	"slices"

	"bcm/fsm"
)

// prefersBucket reports whether the next storage of a repository should be in a bucket. People add a
// bucket as the copy off site and pay for what they read from it. So the primary storage is a disk if
// one fits, and the second copy goes into a bucket.
func prefersBucket(chosen []*fsm.Node) bool {
	return len(chosen) > 0 && !slices.ContainsFunc(chosen, (*fsm.Node).InBucket)
}

// offlineStorages yields the storages that are offline, and the removed ones whose buckets await a
// replacement.
func offlineStorages(v *fsm.View) iter.Seq[*fsm.Node] {
	return func(yield func(*fsm.Node) bool) {
		for n := range v.Nodes.By("status", string(fsm.Offline)) {
			if n.Has(fsm.RoleStorage) && !yield(n) {
				return
			}
		}

		for b := range v.Buckets.All() {
			n, ok := v.StorageNode(b.Owner)
			if ok && b.Removed != nil && !yield(n) {
				return
			}
		}
	}
}

// isStandby reports whether a storage uses a bucket that another node of the grid owns.
func isStandby(v *fsm.View, n *fsm.Node) bool {
	b, ok := v.Buckets.Get(n.Bucket.StoreID)
	return ok && b.Owner != n.ID && v.Nodes.Has(b.Owner)
}

// bucketWait returns why the bucket of a storage can't be used now, or the zero value. data names what
// the run needs from it.
func bucketWait(v *fsm.View, storage, data string) Wait {
	b, owns := v.BucketOf(storage)
	if owns && b.Removed != nil {
		return Wait{
			Text: fmt.Sprintf("%s was removed, but its bucket %s still has %s; "+
				"start a new storage on that bucket, or give it up: bcm storage bucket remove %s",
				b.Removed.Name, b.Name, data, b.ID),
			Since: b.Removed.LastSeen,
		}
	}

	n, ok := v.Nodes.Get(storage)
	if !ok || !n.Up() || n.WhyBucketUnusable() == "" {
		return Wait{}
	}

	return Wait{
		Text: fmt.Sprintf("%s can't serve %s, because %s", n.Name, data, n.WhyBucketUnusable()),
		Node: n.ID,
	}
}

// bucketWithOldCopy returns the storage whose bucket has the largest copy of a repository that the state
// doesn't list, "" if there is none. Such a copy exists if the state was restored from before it was made.
func bucketWithOldCopy(v *fsm.View, r *fsm.Repository) (storage string) {
	var largest int64
	for u := range v.Usages.By("repository", r.ID) {
		_, inBucket := v.BucketOf(u.Storage)
		if inBucket && u.Old && u.Bytes > largest {
			storage, largest = u.Storage, u.Bytes
		}
	}

	return storage
}
