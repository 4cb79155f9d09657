package bucket

import (
	"time"

	"bcm/fsm/table"
)

// Since is the first version of the stored formats that knows buckets.
const Since = 8

// Unlimited is the capacity in bytes that a storage reports for a bucket without a limit.
const Unlimited = 1 << 60

// LockMode is the kind of object lock that a storage sets on its blobs.
type LockMode string

// The modes of object lock.
const (
	NoLock     LockMode = ""
	Governance LockMode = "governance" // accounts with a special right can delete early
	Compliance LockMode = "compliance" // nobody can delete early
)

// Report is what a storage says about its bucket.
type Report struct {
	// StoreID identifies the data under the prefix. It is kept in the bucket, so a node that
	// replaces a lost one reports the same.
	StoreID  string   `cbor:"store"`
	Location Location `cbor:"location"`
	Prices   Prices   `cbor:"prices,omitzero"`

	// Outage is set while the bucket doesn't answer, or refuses the storage's requests.
	Outage    Outage    `cbor:"outage,omitzero"`
	Check     Check     `cbor:"check,omitzero"`
	Locks     Locks     `cbor:"locks,omitzero"`
	Tampering Tampering `cbor:"tampering,omitzero"`

	// Overhead is the use that belongs to no repository, such as listings, checks and copies of the
	// cluster's state.
	Overhead Months `cbor:"overhead,omitzero"`
}

// Location says where the blobs are.
type Location struct {
	Endpoint string `cbor:"endpoint"`
	Name     string `cbor:"name"`
	Prefix   string `cbor:"prefix,omitempty"`
	Region   string `cbor:"region,omitempty"`
}

// Outage is a period in which requests to the bucket fail.
type Outage struct {
	Since  table.Time `cbor:"since"`
	Reason string     `cbor:"reason"`
}

// Check is the result of the last check of the bucket.
type Check struct {
	At           table.Time   `cbor:"at"`
	Capabilities Capabilities `cbor:"capabilities"`
	Problems     []string     `cbor:"problems,omitempty"` // each says what is wrong and what to do
}

// Capabilities are the features that a bucket has shown in a check.
type Capabilities struct {
	ConditionalCreate  bool `cbor:"create,omitempty"`   // a PUT with If-None-Match doesn't overwrite
	ConditionalReplace bool `cbor:"replace,omitempty"`  // a PUT with If-Match is honoured
	UnquotedETag       bool `cbor:"unquoted,omitempty"` // If-Match needs the ETag without quotation marks
	Versions           bool `cbor:"versions,omitempty"`
	ObjectLock         bool `cbor:"lock,omitempty"`
	SHA256             bool `cbor:"sha256,omitempty"`          // uploads are compared with their SHA-256
	DeleteVersions     bool `cbor:"delete_versions,omitempty"` // the keys may free the space of deleted blobs
}

// Locks is the state of the object locks of all blobs that are in use.
type Locks struct {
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
