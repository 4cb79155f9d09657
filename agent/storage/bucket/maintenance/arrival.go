package maintenance

import (
	"strings"
	"time"

	"bcm/agent/storage/bucket/s3"
)

// A ULID has 26 digits. The first ten are a time in milliseconds.
const (
	ulidDigits     = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"
	ulidLength     = 26
	ulidTimeLength = 10
)

// earliestArrival is before the first release of bcm. An ID with an earlier time only looks like a ULID.
var earliestArrival = time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)

// arrivalOf returns when the bucket received a version.
//
// The S3 server versitygw changes the time of a version whenever it is overwritten or hidden, so an attacker
// could make all blobs seem younger than the attack. Its version IDs are ULIDs, which keep the true time.
func arrivalOf(version s3.Object) time.Time {
	id := version.VersionID
	if len(id) != ulidLength || strings.Trim(id, ulidDigits) != "" {
		return version.Modified
	}

	var milliseconds int64
	for _, digit := range id[:ulidTimeLength] {
		milliseconds = milliseconds*int64(len(ulidDigits)) + int64(strings.IndexRune(ulidDigits, digit))
	}

	created := time.UnixMilli(milliseconds)
	if created.Before(earliestArrival) || created.Sub(version.Modified) > clockTolerance {
		return version.Modified
	}

	return created
}
