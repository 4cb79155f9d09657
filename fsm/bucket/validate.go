package bucket

import (
	"math"
	"strings"

	"bcm/fsm/check"
	"bcm/fsm/errcode"
)

// Limits of a stored report.
const (
	maxStoreID   = 128
	maxTextBytes = 1024
	maxTexts     = 20
)

// String returns the name of the bucket, followed by the prefix if there is one.
func (l Location) String() string { return strings.TrimRight(l.Name+"/"+l.Prefix, "/") }

// Validate returns an error if the report doesn't identify a bucket, or has an impossible price.
func (r *Report) Validate() error {
	isForbidden := func(c rune) bool { return c <= ' ' || c > '~' || strings.ContainsRune(`/\?#%`, c) }
	if r.StoreID == "" || len(r.StoreID) > maxStoreID || strings.ContainsFunc(r.StoreID, isForbidden) {
		return errcode.InvalidField("store",
			`must have 1 to %d printable ASCII characters other than / \ ? # %%`, maxStoreID)
	}
	if r.Location.Name == "" {
		return errcode.InvalidField("location", "must name a bucket")
	}

	for _, price := range []float64{r.Prices.Storage, r.Prices.Download, r.Prices.Writes, r.Prices.Reads} {
		if price < 0 || math.IsNaN(price) || math.IsInf(price, 0) {
			return errcode.InvalidField("prices", "must be numbers that are not negative")
		}
	}

	return nil
}

// Truncated returns the report with its texts and lists cut to the size that the state keeps. They
// may quote the bucket's answers and the names of foreign objects.
func (r Report) Truncated() Report {
	for _, text := range []*string{
		&r.Location.Endpoint, &r.Location.Name, &r.Location.Prefix, &r.Location.Region,
		&r.Prices.Currency, &r.Outage.Reason, &r.Locks.Failure, (*string)(&r.Locks.Mode),
	} {
		*text = check.Truncate(*text, maxTextBytes)
	}

	r.Check.Problems = truncateAll(r.Check.Problems)
	r.Tampering.Examples = truncateAll(r.Tampering.Examples)

	return r
}

func truncateAll(texts []string) (kept []string) {
	for _, text := range texts[:min(len(texts), maxTexts)] {
		kept = append(kept, check.Truncate(text, maxTextBytes))
	}

	return kept
}
