package fsm

import (
	"time"

	"bcm/fsm/table"
)

// BucketUse counts what a provider charges for.
type BucketUse struct {
	Writes     int64 `cbor:"writes,omitempty"` // requests that store an object or renew a lock
	Lists      int64 `cbor:"lists,omitempty"`
	Reads      int64 `cbor:"reads,omitempty"`
	Deletes    int64 `cbor:"deletes,omitempty"`
	Uploaded   int64 `cbor:"uploaded,omitempty"`   // bytes
	Downloaded int64 `cbor:"downloaded,omitempty"` // bytes
}

// Plus returns the sum of two uses.
func (u BucketUse) Plus(other BucketUse) BucketUse {
	return BucketUse{
		Writes:     u.Writes + other.Writes,
		Lists:      u.Lists + other.Lists,
		Reads:      u.Reads + other.Reads,
		Deletes:    u.Deletes + other.Deletes,
		Uploaded:   u.Uploaded + other.Uploaded,
		Downloaded: u.Downloaded + other.Downloaded,
	}
}

// BucketMonth is the use of a bucket in one calendar month, in UTC.
type BucketMonth struct {
	Start table.Time `cbor:"start"`
	BucketUse
	// AverageStored is the bytes in the bucket, averaged over the part of the month that has
	// passed.
	AverageStored int64 `cbor:"stored,omitempty"`
}

// BucketMonths is the use in the current month and in the one before.
type BucketMonths struct {
	Current  BucketMonth `cbor:"current,omitzero"`
	Previous BucketMonth `cbor:"previous,omitzero"`
}

// BucketShare is the part of a bucket that one repository takes.
type BucketShare struct {
	BucketMonths

	Locked      int64      `cbor:"locked,omitempty"`       // bytes of deleted blobs that wait for the end of their lock
	LockedUntil table.Time `cbor:"locked_until,omitempty"` // when the last of these locks ends
}

// BucketPrices are the provider's terms, from the storage's configuration. All are optional.
type BucketPrices struct {
	Currency string  `cbor:"currency,omitempty"`
	Storage  float64 `cbor:"storage,omitempty"`  // for 1 TB (10^12 bytes) and a month
	Download float64 `cbor:"download,omitempty"` // for 1 TB
	Writes   float64 `cbor:"writes,omitempty"`   // for 1,000 writes or lists
	Reads    float64 `cbor:"reads,omitempty"`    // for 1,000 reads

	// MinimumDuration is how long the provider charges for an object that is deleted sooner.
	MinimumDuration time.Duration `cbor:"minimum,omitempty"`
}
