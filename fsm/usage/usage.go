package usage

import (
	"time"

	"bcm/fsm/bucket"
	"bcm/fsm/run"
	"bcm/fsm/table"
)

// Since is the first version of the stored formats in which storages report their usage.
const Since = 6

// MaxReports is the number of repositories that one command may report.
const MaxReports = 1000

// Report is what a storage says about one repository.
type Report struct {
	Repository string `cbor:"repository"`
	Blobs      int64  `cbor:"blobs,omitempty"`
	Bytes      int64  `cbor:"bytes,omitempty"`
	Deleted    int64  `cbor:"deleted,omitempty"` // bytes of deleted blobs that are still kept
	Lost       int64  `cbor:"lost,omitempty"`    // blobs

	Refusal   Refusal   `cbor:"refusal,omitzero"`
	Countdown Countdown `cbor:"countdown,omitzero"`
	Purged    run.Fence `cbor:"purged,omitzero"` // the release under which all blobs were deleted

	Bucket bucket.Share `cbor:"bucket,omitzero" since:"8"` // set by storages in a bucket
}

// Refusal is the last upload that did not fit into the quota.
type Refusal struct {
	Quota int64      `cbor:"quota"`
	At    table.Time `cbor:"at"`
}

// Used returns the bytes that count towards the quota.
func (r Report) Used() int64 { return r.Bytes + r.Deleted }

// Empty reports whether the storage has nothing of the repository.
func (r Report) Empty() bool { return r.Blobs == 0 && r.Deleted == 0 && r.Lost == 0 }

// Copy is what the cluster knows about the space of one repository on one storage.
type Copy struct {
	Report
	Storage     string `cbor:"storage"`
	ReportIndex uint64 `cbor:"reported,omitempty"` // index of the last report; 0 before the first
	Trend       Trend  `cbor:"trend,omitzero"`

	MovedHere  run.Fence `cbor:"entered,omitzero"` // when the repository last moved here
	Old        bool      `cbor:"old,omitempty"`    // the repository is no longer on this storage
	Release    run.Fence `cbor:"release,omitzero"` // when the old copy was released for deletion
	KeepReason Reason    `cbor:"keep,omitempty"`   // why only a user may release it

	// After a loss: when the primary storage last tried to fetch what this copy has, and when it last
	// did. For the primary itself, AskedAt is when a verification was requested.
	AskedAt   table.Time `cbor:"asked_at,omitempty" since:"9"`
	FetchedAt table.Time `cbor:"fetched_at,omitempty" since:"9"`
}

// Record stores a report that was applied at an index and a time. old says that the state has the
// repository on other storages.
func (c *Copy) Record(r Report, old bool, index uint64, at table.Time) {
	c.Report, c.ReportIndex = r, index
	c.Trend.add(Sample{At: at, Used: r.Used()})

	if old && !c.Old {
		c.Old, c.KeepReason = true, Unrecorded
	}
}

// FullIn returns in how many days the copy reaches a quota at its recent growth. It returns false
// when the copy does not grow, or has not been watched for long enough.
func (c *Copy) FullIn(quota int64, now table.Time) (days int64, ok bool) {
	from := c.Trend.Older
	period := now.Time().Sub(from.At.Time())
	growth := c.Used() - from.Used
	if from.At == 0 || period < minTrend || growth <= 0 {
		return 0, false
	}

	perDay := float64(growth) / (period.Hours() / 24)

	return int64(float64(max(0, quota-c.Used())) / max(1, perDay)), true
}

const (
	// minTrend is the shortest period of a trend. The first such period of a copy does not count
	// either, because a first backup says nothing about later growth.
	minTrend = 20 * time.Hour
	// trendPeriod is the time between the two samples of a trend.
	trendPeriod = 7 * 24 * time.Hour
)

// Trend has the samples from which the growth of the last one to two weeks is calculated.
type Trend struct {
	Began table.Time `cbor:"began"`
	Older Sample     `cbor:"older"`
	Newer Sample     `cbor:"newer"`
}

// Sample is the size of a copy at one time.
type Sample struct {
	At   table.Time `cbor:"at"`
	Used int64      `cbor:"used"`
}

func (t *Trend) add(s Sample) {
	if t.Began == 0 {
		t.Began = s.At
	}

	switch {
	case s.At < t.Began.Add(minTrend):
		t.Older, t.Newer = s, s
	case s.At >= t.Newer.At.Add(trendPeriod):
		t.Older, t.Newer = t.Newer, s
	}
}
