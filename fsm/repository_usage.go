package fsm

import (
	"time"

	"bcm/fsm/table"
)

// MaxUsageReports is the number of repositories that one command may report.
const MaxUsageReports = 1000

// UsageReport is what a storage says about one repository.
type UsageReport struct {
	Repository string `cbor:"repository"`
	Blobs      int64  `cbor:"blobs,omitempty"`
	Bytes      int64  `cbor:"bytes,omitempty"`
	Deleted    int64  `cbor:"deleted,omitempty"` // bytes of deleted blobs that are still kept
	Lost       int64  `cbor:"lost,omitempty"`    // blobs
	Contents   Digest `cbor:"contents,omitempty" since:"14"`

	// DeletedUntil is when a disk removes the last of the deleted blobs.
	DeletedUntil table.Time `cbor:"deleted_until,omitempty" since:"15"`

	Expiry    Expiry           `cbor:"expiry,omitzero" since:"16"`
	Refusal   WriteRefusal     `cbor:"refusal,omitzero"`
	Countdown ReclaimCountdown `cbor:"countdown,omitzero"`
	Purged    Fence            `cbor:"purged,omitzero"` // the reclaim under which all blobs were deleted

	Bucket BucketShare `cbor:"bucket,omitzero" since:"8"` // set by storages in a bucket
}

// WriteRefusal is the last upload that did not fit into the quota.
type WriteRefusal struct {
	Quota int64      `cbor:"quota"`
	At    table.Time `cbor:"at"`
}

// Used returns the bytes that count towards the quota.
func (r UsageReport) Used() int64 { return r.Bytes + r.Deleted }

// Empty reports whether the storage has nothing of the repository.
func (r UsageReport) Empty() bool { return r.Blobs == 0 && r.Deleted == 0 && r.Lost == 0 }

// CopyUsage is what the cluster knows about the space of one repository on one storage.
type CopyUsage struct {
	UsageReport
	Storage     string     `cbor:"storage"`
	ReportIndex uint64     `cbor:"reported,omitempty"` // index of the last report; 0 before the first
	Trend       UsageTrend `cbor:"trend,omitzero"`

	MovedHere  Fence      `cbor:"entered,omitzero"` // when the repository last moved here
	Old        bool       `cbor:"old,omitempty"`    // the repository is no longer on this storage
	Reclaim    Fence      `cbor:"release,omitzero"` // when the old copy was marked for deletion
	KeepReason KeepReason `cbor:"keep,omitempty"`   // why only a user may reclaim it

	// After a loss: when the primary storage last tried to fetch what this copy has, and when it last
	// did. For the primary itself, AskedAt is when a verification was requested.
	AskedAt   table.Time `cbor:"asked_at,omitempty" since:"9"`
	FetchedAt table.Time `cbor:"fetched_at,omitempty" since:"9"`

	// MergedEpoch is the last recovery epoch in which the primary had all backups of this copy, or a user
	// gave them up. MergeError says why the last attempt to fetch them failed. See [Tables.IsUnmerged].
	MergedEpoch uint64 `cbor:"merged_epoch,omitempty" since:"12"`
	MergeError  string `cbor:"merge_error,omitempty" since:"12"`
	// Ahead is set while the copy has blobs that the primary has neither fetched nor deleted.
	Ahead bool `cbor:"ahead,omitempty" since:"14"`

	// HeldUntil keeps [RepositoryCopy.AsOf] when a move or a new primary ends that. See [Replica.IsLeftover].
	HeldUntil table.Time `cbor:"held_until,omitempty" since:"15"`

	// RequestedAt is when the copy last made a new [GateRequest].
	RequestedAt table.Time `cbor:"requested_at,omitempty" since:"16"`
	// Merged is the gate's evidence that an old copy has nothing of its own.
	Merged Merged `cbor:"merged,omitzero" since:"17"`

	Turn TurnRecord `cbor:"turn,omitzero" since:"17"` // only on a removable disk
}

// Record stores a report that was applied at an index and a time. old says that the state has the
// repository on other storages.
func (c *CopyUsage) Record(r UsageReport, old bool, index uint64, at table.Time) {
	c.UsageReport, c.ReportIndex = r, index
	c.Trend.add(UsageSample{At: at, Used: r.Used()})

	if old && !c.Old {
		c.Old, c.KeepReason = true, KeptUnrecorded
	}
}

// FullIn returns in how many days the copy reaches a quota at its recent growth. It returns false
// when the copy does not grow, or has not been watched for long enough.
func (c *CopyUsage) FullIn(quota int64, now table.Time) (days int64, ok bool) {
	perDay, known := c.GrowthPerDay(now)
	if !known || perDay <= 0 {
		return 0, false
	}

	return int64(float64(max(0, quota-c.Used())) / max(1, perDay)), true
}

// GrowthPerDay returns the recent growth in bytes, and false if the copy has not been watched for long enough.
func (c *CopyUsage) GrowthPerDay(now table.Time) (bytes float64, known bool) {
	from := c.Trend.Older
	period := now.Sub(from.At)
	if from.At == 0 || period < minTrend {
		return 0, false
	}

	return float64(c.Used()-from.Used) / (period.Hours() / 24), true
}

const (
	// minTrend is the shortest period of a trend. The first such period of a copy does not count
	// either, because a first backup says nothing about later growth.
	minTrend = 20 * time.Hour
	// trendPeriod is the time between the two samples of a trend.
	trendPeriod = 7 * 24 * time.Hour
)

// UsageTrend has the samples from which the growth of the last one to two weeks is calculated.
type UsageTrend struct {
	Began table.Time  `cbor:"began"`
	Older UsageSample `cbor:"older"`
	Newer UsageSample `cbor:"newer"`
}

// UsageSample is the size of a copy at one time.
type UsageSample struct {
	At   table.Time `cbor:"at"`
	Used int64      `cbor:"used"`
}

func (t *UsageTrend) add(s UsageSample) {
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

// RepositoryUsage is the space that a repository takes on a storage, even after it has moved away.
type RepositoryUsage struct {
	table.Meta // ID is made by [RepositoryCopyID]
	CopyUsage
}

// RepositoryUsageSchema describes the table and its indexes.
var RepositoryUsageSchema = table.Define(table.Schema[RepositoryUsage]{
	Name:  "usages",
	Meta:  func(u *RepositoryUsage) *table.Meta { return &u.Meta },
	Since: 6,
	Indexes: []table.Index[RepositoryUsage]{
		table.ByText("repository", func(u *RepositoryUsage) *string { return &u.Repository }, nil),
		table.ByText("storage", func(u *RepositoryUsage) *string { return &u.Storage }, nil),
		table.ByText(
			"old",
			func(u *RepositoryUsage) *string { return &u.Storage },
			func(u *RepositoryUsage) bool { return u.Old },
		),
		table.ByText("due", func(u *RepositoryUsage) *string { return &u.Storage }, (*RepositoryUsage).DueForDeletion),
		table.ByText("expiry", func(u *RepositoryUsage) *string { return &u.Storage }, (*RepositoryUsage).HasExpiry),
	},
	Intern: func(u *RepositoryUsage, p *table.Interner) { p.Text(&u.Repository, &u.Storage) },
})

// NewTable returns an empty table for these rows.
func (*RepositoryUsage) NewTable() table.Any { return table.New(RepositoryUsageSchema) }
