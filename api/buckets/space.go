package buckets

import (
	"time"

	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/bucket"
)

// Space is the size of the data in a bucket, in bytes.
type Space struct {
	Used        int64    // all blobs, also deleted ones that are still there
	Live        int64    // blobs of repositories that are not deleted
	LiveBlobs   int64    // number of these blobs
	Locked      int64    // deleted blobs that wait for the end of their lock
	LockedUntil fsm.Time // when the last of these locks ends
}

// SpaceOf adds up the space of all repositories in a bucket.
func SpaceOf(v *fsm.View, b *bucket.Bucket) (s Space) {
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

// CopyOf describes the copy of a repository on a storage. It returns nil for a storage on a disk.
func CopyOf(v *fsm.View, repository, storage string) *CopyInBucket {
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
func FullScrubOf(b *bucket.Bucket, blobs, bytes int64) FullScrub {
	out := FullScrub{Bytes: bytes}
	if cost := costOf(&b.Report.Prices, bucket.Use{Reads: blobs, Downloaded: bytes}, 0); cost != nil {
		out.Cost = &cost.Money
	}

	return out
}
