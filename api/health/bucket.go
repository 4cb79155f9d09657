package health

import (
	"strings"
	"time"

	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// FindBucket returns the bucket with an id or a name. It also accepts the name without its prefix, and
// the name of the bucket's storage.
func FindBucket(v *fsm.View, ref string) (*fsm.Bucket, error) {
	if b, ok := v.Buckets.Get(ref); ok {
		return b, nil
	}

	for _, nameOf := range []func(b *fsm.Bucket) string{
		func(b *fsm.Bucket) string { return b.Name },
		func(b *fsm.Bucket) string { return b.Report.Location.Name },
		func(b *fsm.Bucket) string { return BucketOwnerName(v, b) },
	} {
		var ids []string
		for b := range v.Buckets.All() {
			if ref != "" && nameOf(b) == strings.TrimSuffix(ref, "/") {
				ids = append(ids, b.ID)
			}
		}

		if len(ids) > 1 {
			return nil, fsm.Errorf(fsm.Conflict, "%d buckets match %q; use one of their ids: %s",
				len(ids), ref, strings.Join(ids, ", "))
		}
		if len(ids) == 1 {
			return FindBucket(v, ids[0])
		}
	}

	return nil, fsm.MissingObject("bucket", ref)
}

// UniqueBucketName returns the name of a bucket, or its id if another bucket has the same name.
func UniqueBucketName(v *fsm.View, b *fsm.Bucket) string {
	if v.Buckets.Count(table.NameIndex, b.Name) > 1 {
		return b.ID
	}

	return b.Name
}

// BucketOwnerName returns the name of the storage that owns a bucket, also of a removed one. It is "" if
// the bucket has no owner.
func BucketOwnerName(v *fsm.View, b *fsm.Bucket) string {
	switch {
	case b.Owner == "":
		return ""
	case b.Removed != nil:
		return b.Removed.Name
	}

	return model.NodeName(v, b.Owner)
}

// bucketObject returns the reference to a bucket.
func bucketObject(b *fsm.Bucket) model.Object {
	return model.ObjectOf(fsm.BucketSchema.Name, b.ID, b.Name)
}

// BucketOfNode returns the reference to the bucket that a node uses, or nil if it has reported none.
func BucketOfNode(n *fsm.Node) *model.Object {
	if n.Bucket.StoreID == "" {
		return nil
	}

	return new(model.ObjectOf(fsm.BucketSchema.Name, n.Bucket.StoreID, n.Bucket.Location.String()))
}

// Space is the size of the data in a bucket, in bytes.
type Space struct {
	Used        int64      // all blobs, also deleted ones that are still there
	Live        int64      // blobs of repositories that are not deleted
	LiveBlobs   int64      // number of these blobs
	Locked      int64      // deleted blobs that wait for the end of their lock
	LockedUntil table.Time // when the last of these locks ends
}

// BucketSpaceOf adds up the space of all repositories in a bucket.
func BucketSpaceOf(v *fsm.View, b *fsm.Bucket) (s Space) {
	for u := range v.Usages.By("storage", b.Owner) {
		s.Used += u.Used()
		s.Live += u.Bytes
		s.LiveBlobs += u.Blobs
		s.Locked += u.Bucket.Locked
		s.LockedUntil = max(s.LockedUntil, u.Bucket.LockedUntil)
	}

	if owner, ok := v.Nodes.Get(b.Owner); ok {
		s.Used = max(s.Used, owner.Capacity.Used)
	}

	return s
}

// FullScrub is the price of reading all data once.
type FullScrub struct {
	// Bytes to download
	Bytes int64 `json:"bytes"`

	// Cost of the download; absent if the storage has no prices
	Cost *Money `json:"cost,omitempty"`
}

// CopyInBucket has the facts that only a copy in a bucket has.
type CopyInBucket struct {
	// Id of the bucket
	ID string `json:"id"`

	// Name of the bucket with its prefix
	Name string `json:"name"`

	// Deleted data that can't be removed before its lock ends
	Locked int64 `json:"locked_bytes"`

	// End of the last lock of deleted data
	LockedUntil *time.Time `json:"locked_until"`

	FullScrub FullScrub `json:"full_scrub"`
}

// copyInBucketOf describes the copy of a repository on a storage. It returns nil for a storage on a disk.
func copyInBucketOf(v *fsm.View, repository, storage string) *CopyInBucket {
	b, ok := v.BucketOf(storage)
	if !ok {
		return nil
	}

	u := v.UsageOf(repository, storage)

	return &CopyInBucket{
		ID:          b.ID,
		Name:        b.Name,
		Locked:      u.Bucket.Locked,
		LockedUntil: model.TimeOrNil(u.Bucket.LockedUntil),
		FullScrub:   FullScrubOf(b, u.Blobs, u.Bytes),
	}
}

// FullScrubOf returns the price of reading some blobs of a bucket, each with one request.
func FullScrubOf(b *fsm.Bucket, blobs, bytes int64) FullScrub {
	out := FullScrub{Bytes: bytes}
	if cost := costOf(&b.Report.Prices, fsm.BucketUse{Reads: blobs, Downloaded: bytes}, 0); cost != nil {
		out.Cost = &cost.Money
	}

	return out
}

// BucketStatus is the most serious problem of a bucket.
type BucketStatus string

// The statuses of a bucket, the most serious first.
const (
	BucketTampered      BucketStatus = "tampered"
	BucketNoStorage     BucketStatus = "no_storage"
	BucketOffline       BucketStatus = "offline"
	BucketUnreachable   BucketStatus = "unreachable"
	BucketLocksEnding   BucketStatus = "locks_ending"
	BucketLocksWeakened BucketStatus = "locks_weakened"
	BucketCheckFailed   BucketStatus = "check_failed"
	BucketUnused        BucketStatus = "unused"
	BucketOK            BucketStatus = "ok"
)

// BucketStatuses returns all statuses, the most serious first.
func BucketStatuses() []BucketStatus {
	return []BucketStatus{
		BucketTampered,
		BucketNoStorage,
		BucketOffline,
		BucketUnreachable,
		BucketLocksEnding,
		BucketLocksWeakened,
		BucketCheckFailed,
		BucketUnused,
		BucketOK,
	}
}

// BucketStatusOf returns the status of a bucket, and a reason unless it is OK.
func BucketStatusOf(v *fsm.View, b *fsm.Bucket, now time.Time) (BucketStatus, string) {
	owner, exists := v.Nodes.Get(b.Owner)
	report := &b.Report

	switch {
	case b.Owner == "":
		return BucketUnused, "no storage owns it"
	case b.IsTamperedWith():
		return BucketTampered, "somebody else has changed " + fsm.Plural(report.Tampering.Objects, "object")
	case !exists:
		return BucketNoStorage, "its storage " + model.NodeName(v, b.Owner) + " was removed"
	case !owner.Up():
		return BucketOffline, "its storage " + owner.Name + " is not online"
	case report.Outage.Since != 0:
		return BucketUnreachable, report.Outage.Reason
	case locksEndSoon(b, now):
		return BucketLocksEnding, "locks are not being renewed, and the first one lasts until " +
			b.ExpectedLocks().FirstEnd.Time().UTC().Format("2006-01-02 15:04 UTC")
	case b.Weakened.At != 0:
		return BucketLocksWeakened, b.WeakeningText()
	case len(report.Check.Problems) > 0:
		return BucketCheckFailed, report.Check.Problems[0]
	}

	return BucketOK, ""
}

// lockWarningTime returns when the first lock has only a quarter of its period left, or 0 if the
// bucket has no locks. Owners renew a lock when half is left.
func lockWarningTime(b *fsm.Bucket) table.Time {
	locks := b.ExpectedLocks()
	if locks.Mode == fsm.NoLock || locks.FirstEnd == 0 {
		return 0
	}

	return locks.FirstEnd.Add(-locks.Period / 4)
}

// locksEndSoon reports whether a lock has less than a quarter of its period left. It needs only the
// last report, so it also becomes true if the owner has died.
func locksEndSoon(b *fsm.Bucket, now time.Time) bool {
	warningTime := lockWarningTime(b)

	return warningTime != 0 && warningTime < table.At(now)
}
