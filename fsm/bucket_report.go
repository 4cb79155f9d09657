package fsm

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"bcm/fsm/table"
)

// UnlimitedBucket is the capacity in bytes that a storage reports for a bucket without a limit.
const UnlimitedBucket = 1 << 60

// LockMode is the kind of object lock that a storage sets on its blobs.
type LockMode string

// The modes of object lock.
const (
	NoLock         LockMode = ""
	GovernanceLock LockMode = "governance" // accounts with a special right can delete early
	ComplianceLock LockMode = "compliance" // nobody can delete early
)

// BucketReport is what a storage says about its bucket.
type BucketReport struct {
	// StoreID identifies the data under the prefix. It is kept in the bucket, so a node that
	// replaces a lost one reports the same.
	StoreID  string         `cbor:"store"`
	Location BucketLocation `cbor:"location"`
	Prices   BucketPrices   `cbor:"prices,omitzero"`

	// Outage is set while the bucket doesn't answer, or refuses the storage's requests.
	Outage    BucketOutage `cbor:"outage,omitzero"`
	Check     BucketCheck  `cbor:"check,omitzero"`
	Locks     BucketLocks  `cbor:"locks,omitzero"`
	Tampering Tampering    `cbor:"tampering,omitzero"`

	// Overhead is the use that belongs to no repository, such as listings, checks and copies of the
	// cluster's state.
	Overhead BucketMonths `cbor:"overhead,omitzero"`
}

// BucketLocation says where the blobs are.
type BucketLocation struct {
	Endpoint string `cbor:"endpoint"`
	Name     string `cbor:"name"`
	Prefix   string `cbor:"prefix,omitempty"`
	Region   string `cbor:"region,omitempty"`
}

// BucketOutage is a period in which requests to the bucket fail.
type BucketOutage struct {
	Since  table.Time `cbor:"since"`
	Reason string     `cbor:"reason"`
}

// BucketCheck is the result of the last check of the bucket.
type BucketCheck struct {
	At           table.Time         `cbor:"at"`
	Capabilities BucketCapabilities `cbor:"capabilities"`
	Problems     []string           `cbor:"problems,omitempty"` // each says what is wrong and what to do
}

// BucketCapabilities are the features that a bucket has shown in a check.
type BucketCapabilities struct {
	ConditionalCreate  bool `cbor:"create,omitempty"`   // a PUT with If-None-Match doesn't overwrite
	ConditionalReplace bool `cbor:"replace,omitempty"`  // a PUT with If-Match is honoured
	UnquotedETag       bool `cbor:"unquoted,omitempty"` // If-Match needs the ETag without quotation marks
	Versions           bool `cbor:"versions,omitempty"`
	ObjectLock         bool `cbor:"lock,omitempty"`
	SHA256             bool `cbor:"sha256,omitempty"`          // uploads are compared with their SHA-256
	DeleteVersions     bool `cbor:"delete_versions,omitempty"` // the access keys may free the space of deleted blobs
}

// BucketLocks is the state of the object locks of all blobs that are in use.
type BucketLocks struct {
	Mode   LockMode      `cbor:"mode"`
	Period time.Duration `cbor:"period"`

	FirstEnd  table.Time `cbor:"first_end,omitempty"` // when the first lock ends unless it is renewed
	Unlocked  int64      `cbor:"unlocked,omitempty"`  // blobs that should have a lock but have none
	RenewedAt table.Time `cbor:"renewed_at,omitempty"`
	Failure   string     `cbor:"failure,omitempty"` // why the last renewal was incomplete
}

// Tampering describes changes in the bucket that the storage didn't make.
type Tampering struct {
	LastSeen table.Time `cbor:"last_seen"` // when the newest change was discovered
	Objects  int64      `cbor:"objects"`
	Examples []string   `cbor:"examples,omitempty"`
}

// Limits of a stored report.
const (
	maxStoreID   = 128
	maxTextBytes = 1024
	maxTexts     = 20
)

// String returns the name of the bucket, followed by the prefix if there is one.
func (l BucketLocation) String() string { return strings.TrimRight(l.Name+"/"+l.Prefix, "/") }

// Validate returns an error if the report doesn't identify a bucket, or has an impossible price.
func (r *BucketReport) Validate() error {
	isForbidden := func(c rune) bool { return c <= ' ' || c > '~' || strings.ContainsRune(`/\?#%`, c) }
	if r.StoreID == "" || len(r.StoreID) > maxStoreID || strings.ContainsFunc(r.StoreID, isForbidden) {
		return InvalidField("store",
			`must have 1 to %d printable ASCII characters other than / \ ? # %%`, maxStoreID)
	}
	if r.Location.Name == "" {
		return InvalidField("location", "must name a bucket")
	}

	for _, price := range []float64{r.Prices.Storage, r.Prices.Download, r.Prices.Writes, r.Prices.Reads} {
		if price < 0 || math.IsNaN(price) || math.IsInf(price, 0) {
			return InvalidField("prices", "must be numbers that are not negative")
		}
	}

	return nil
}

// Truncated returns the report with its texts and lists cut to the size that the state keeps. The texts may
// quote the bucket's answers and the names of foreign objects.
func (r BucketReport) Truncated() BucketReport {
	for _, text := range []*string{
		&r.Location.Endpoint, &r.Location.Name, &r.Location.Prefix, &r.Location.Region,
		&r.Prices.Currency, &r.Outage.Reason, &r.Locks.Failure, (*string)(&r.Locks.Mode),
	} {
		*text = Truncate(*text, maxTextBytes)
	}

	r.Check.Problems = truncateAll(r.Check.Problems)
	r.Tampering.Examples = truncateAll(r.Tampering.Examples)

	return r
}

func truncateAll(texts []string) (kept []string) {
	for _, text := range texts[:min(len(texts), maxTexts)] {
		kept = append(kept, Truncate(text, maxTextBytes))
	}

	return kept
}

// LockWeakening says that a storage's configuration protects a bucket less than before.
type LockWeakening struct {
	At table.Time `cbor:"at"`
	// Before has the settings before the first change, and the last known end of a lock.
	Before BucketLocks `cbor:"before"`
}

// modesByStrength begins with the weakest mode.
var modesByStrength = []LockMode{NoLock, GovernanceLock, ComplianceLock}

// IsWeakerThan reports whether the locks have a weaker mode or a shorter period than others.
func (l BucketLocks) IsWeakerThan(other BucketLocks) bool {
	return slices.Index(modesByStrength, l.Mode) < slices.Index(modesByStrength, other.Mode) || l.Period < other.Period
}

// Settings describes the mode and the period.
func (l BucketLocks) Settings() string {
	const day = 24 * time.Hour

	switch {
	case l.Mode == NoLock:
		return "none"
	case l.Period%day == 0:
		return fmt.Sprintf("%s for %dd", l.Mode, l.Period/day)
	}

	return fmt.Sprintf("%s for %v", l.Mode, l.Period)
}

// NoteLocks compares the locks of a new report with those of the last report. It returns true if they have
// become weaker. It sets Weakened then, and clears it when the earlier settings are restored.
func (b *Bucket) NoteLocks(next BucketLocks, now table.Time) (weaker bool) {
	last := b.Report.Locks
	before := cmp.Or(b.Weakened.Before, BucketLocks{Mode: last.Mode, Period: last.Period})

	switch {
	case !next.IsWeakerThan(before):
		b.Weakened = LockWeakening{}
	case next.IsWeakerThan(last):
		before.FirstEnd = last.FirstEnd
		b.Weakened, weaker = LockWeakening{At: now, Before: before}, true
	}

	return weaker
}

// WeakeningText describes a weakening of the locks that no user has acknowledged; it is empty if there
// is none.
func (b *Bucket) WeakeningText() string {
	if b.Weakened.At == 0 {
		return ""
	}

	return "the locks were changed from " + b.Weakened.Before.Settings() + " to " + b.Report.Locks.Settings()
}

// ExpectedLocks returns the locks that users believe the bucket has. These are the reported locks. If locks
// were switched off, they are the earlier ones until a user acknowledges the change.
func (b *Bucket) ExpectedLocks() *BucketLocks {
	if b.Report.Locks.Mode == NoLock {
		return &b.Weakened.Before
	}

	return &b.Report.Locks
}
