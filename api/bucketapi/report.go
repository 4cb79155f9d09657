package bucketapi

import (
	"time"

	"bcm/api/health"
	"bcm/api/model"
	"bcm/fsm"
)

// BucketLocation is the address of a bucket.
type BucketLocation struct {
	// URL of the S3 service
	Endpoint string `json:"endpoint"`

	// Name of the bucket at the provider
	Name string `json:"name"`

	// Beginning of the names of all objects
	Prefix string `json:"prefix"`

	Region string `json:"region"`
}

// BucketLocks is the state of the object locks of all data that is in use.
type BucketLocks struct {
	// compliance: nobody can delete locked data; governance: accounts with a special right can
	Mode string `json:"mode"`

	// Length of a new lock. It is renewed when half of it is left
	Period string `json:"period"`

	// Time at which the first lock ends unless it is renewed; null if nothing is locked
	FirstEnd *time.Time `json:"first_end"`

	// Blobs that should have a lock but have none
	Unlocked int64 `json:"unlocked_blobs"`

	// Time of the last renewal
	RenewedAt *time.Time `json:"renewed_at"`

	// Reason why the last renewal was incomplete; empty if it was complete
	Error string `json:"error"`
}

// BucketCheck is the result of the storage's last check of its bucket.
type BucketCheck struct {
	At time.Time `json:"at"`

	// Each problem says what is wrong and what to do
	Problems []string `json:"problems"`

	Capabilities BucketCapabilities `json:"capabilities"`
}

// BucketCapabilities are the features that a bucket has shown in a check.
type BucketCapabilities struct {
	// An upload with If-None-Match doesn't overwrite an object
	ConditionalCreate bool `json:"conditional_create"`

	// An upload with If-Match replaces only the expected object
	ConditionalReplace bool `json:"conditional_replace"`

	// The bucket keeps overwritten and deleted objects as versions
	Versions bool `json:"versions"`

	// The bucket refuses to delete locked versions
	ObjectLock bool `json:"object_lock"`

	// The bucket compares uploads with their SHA-256
	SHA256 bool `json:"sha256"`

	// The storage's keys may free the space of deleted data
	DeleteVersions bool `json:"delete_versions"`
}

// BucketOutage is a period in which requests to a bucket fail.
type BucketOutage struct {
	Since  time.Time `json:"since"`
	Reason string    `json:"reason"`
}

// BucketTampering describes changes in a bucket that its storage didn't make.
type BucketTampering struct {
	// Time at which the newest change was found
	LastSeen time.Time `json:"last_seen"`

	// Number of changed objects
	Objects int64 `json:"objects"`

	// Some of the changes; empty if an access list hides anything from the user
	Examples []string `json:"examples"`

	// Whether a user has acknowledged all of these changes
	Acknowledged bool `json:"acknowledged"`
}

// BucketPrices are the prices in the configuration of a storage.
type BucketPrices struct {
	Currency string `json:"currency"`

	// Price of storing 1 TB (10^12 bytes) for a month
	Storage float64 `json:"storage"`

	// Price of downloading 1 TB
	Download float64 `json:"download"`

	// Price of 1,000 writes or lists
	Writes float64 `json:"writes"`

	// Price of 1,000 reads
	Reads float64 `json:"reads"`
}

func showLocks(l *fsm.BucketLocks) *BucketLocks {
	if l.Mode == fsm.NoLock {
		return nil
	}

	return &BucketLocks{
		Mode:      string(l.Mode),
		Period:    l.Period.String(),
		FirstEnd:  model.TimeOrNil(l.FirstEnd),
		Unlocked:  l.Unlocked,
		RenewedAt: model.TimeOrNil(l.RenewedAt),
		Error:     l.Failure,
	}
}

func showCheck(c *fsm.BucketCheck) *BucketCheck {
	if c.At == 0 && len(c.Problems) == 0 {
		return nil
	}

	return &BucketCheck{
		At:       c.At.Time(),
		Problems: model.List(c.Problems),
		Capabilities: BucketCapabilities{
			ConditionalCreate:  c.Capabilities.ConditionalCreate,
			ConditionalReplace: c.Capabilities.ConditionalReplace,
			Versions:           c.Capabilities.Versions,
			ObjectLock:         c.Capabilities.ObjectLock,
			SHA256:             c.Capabilities.SHA256,
			DeleteVersions:     c.Capabilities.DeleteVersions,
		},
	}
}

func showOutage(o *fsm.BucketOutage) *BucketOutage {
	if o.Since == 0 {
		return nil
	}

	return &BucketOutage{Since: o.Since.Time(), Reason: o.Reason}
}

func showTampering(b *fsm.Bucket) *BucketTampering {
	t := &b.Report.Tampering
	if t.LastSeen == 0 {
		return nil
	}

	return &BucketTampering{
		LastSeen:     t.LastSeen.Time(),
		Objects:      t.Objects,
		Examples:     model.List(t.Examples),
		Acknowledged: !b.IsTamperedWith(),
	}
}

func showPrices(p *fsm.BucketPrices) *BucketPrices {
	if !health.HasPrices(p) {
		return nil
	}

	return &BucketPrices{
		Currency: p.Currency,
		Storage:  p.Storage,
		Download: p.Download,
		Writes:   p.Writes,
		Reads:    p.Reads,
	}
}
