package buckets

import (
	"math"
	"time"

	"bcm/fsm"
	"bcm/fsm/bucket"
	"bcm/fsm/catalog"
)

// The units of prices.
const (
	terabyte         = 1e12
	requestsPerPrice = 1000
)

// Money is an estimate from the prices in the configuration of a storage.
type Money struct {
	Amount float64 `json:"amount"`

	// Currency of the prices; empty if the configuration names none
	Currency string `json:"currency"`
}

// BucketCost is an amount of money with its parts.
type BucketCost struct {
	Money

	// Part for stored bytes
	Storage float64 `json:"storage"`

	// Part for requests
	Requests float64 `json:"requests"`

	// Part for downloaded bytes
	Download float64 `json:"download"`
}

// BucketUse is the use of a bucket in one month.
type BucketUse struct {
	// Requests that store an object or renew a lock
	Writes int64 `json:"writes"`

	// Requests that list objects
	Lists int64 `json:"lists"`

	// Requests that read an object or its metadata
	Reads int64 `json:"reads"`

	// Requests that delete an object
	Deletes int64 `json:"deletes"`

	Uploaded   int64 `json:"uploaded_bytes"`
	Downloaded int64 `json:"downloaded_bytes"`

	// Average over the part of the month that has passed
	Stored int64 `json:"stored_bytes"`

	// Cost up to now; absent if the storage has no prices
	Cost *BucketCost `json:"cost,omitempty"`
}

// Month is a calendar month in UTC.
type Month struct {
	start  time.Time
	passed float64 // share of the month, from 0 to 1
}

// CurrentMonth returns the month that contains now.
func CurrentMonth(now time.Time) Month {
	year, month, _ := now.UTC().Date()
	start := time.Date(year, month, 1, 0, 0, 0, 0, time.UTC)
	length := start.AddDate(0, 1, 0).Sub(start)

	return Month{start: start, passed: float64(now.Sub(start)) / float64(length)}
}

// Previous returns the month before m.
func (m Month) Previous() Month { return Month{start: m.start.AddDate(0, -1, 0), passed: 1} }

// String returns the month as in 2026-03.
func (m Month) String() string { return m.start.Format("2006-01") }

// pick returns the figures of the month. A provider also charges for a month in which the storage
// has reported nothing, so the last known size counts for it.
func (m Month) pick(reported *bucket.Months, lastSize int64) bucket.Month {
	switch start := fsm.At(m.start); {
	case reported.Current.Start == start:
		return reported.Current
	case reported.Previous.Start == start:
		return reported.Previous
	case reported.Current.Start != 0 && reported.Current.Start < start:
		return bucket.Month{AverageStored: lastSize}
	}

	return bucket.Month{}
}

func (m Month) ofRepository(u *catalog.Usage) bucket.Month { return m.pick(&u.Bucket.Months, u.Used()) }

func (m Month) ofOverhead(b *bucket.Bucket) bucket.Month {
	return m.pick(&b.Report.Overhead, b.Report.Overhead.Current.AverageStored)
}

// UseOf returns the use of a bucket by one repository.
func (m Month) UseOf(b *bucket.Bucket, u *catalog.Usage) BucketUse {
	return m.show(b, m.ofRepository(u))
}

// Overhead returns the use of a bucket that belongs to no repository.
func (m Month) Overhead(b *bucket.Bucket) BucketUse { return m.show(b, m.ofOverhead(b)) }

// Total returns the use of a bucket by its overhead and by the repositories for which counts is
// true.
func (m Month) Total(v *fsm.View, b *bucket.Bucket, counts func(u *catalog.Usage) bool) BucketUse {
	sum := m.ofOverhead(b)
	for u := range v.Usages.By("storage", b.Owner) {
		if counts(u) {
			one := m.ofRepository(u)
			sum.Use = sum.Plus(one.Use)
			sum.AverageStored += one.AverageStored
		}
	}

	return m.show(b, sum)
}

func (m Month) show(b *bucket.Bucket, figures bucket.Month) BucketUse {
	return BucketUse{
		Writes:     figures.Writes,
		Lists:      figures.Lists,
		Reads:      figures.Reads,
		Deletes:    figures.Deletes,
		Uploaded:   figures.Uploaded,
		Downloaded: figures.Downloaded,
		Stored:     figures.AverageStored,
		Cost:       costOf(&b.Report.Prices, figures.Use, float64(figures.AverageStored)*m.passed),
	}
}

// HasPrices reports whether the configuration of a storage has any price.
func HasPrices(p *bucket.Prices) bool {
	return p.Storage > 0 || p.Download > 0 || p.Writes > 0 || p.Reads > 0
}

// costOf returns the cost of requests and traffic, and of bytes that are stored for a whole month.
// It is nil without prices.
func costOf(p *bucket.Prices, use bucket.Use, byteMonths float64) *BucketCost {
	if !HasPrices(p) {
		return nil
	}

	cost := &BucketCost{
		Storage:  Round(byteMonths / terabyte * p.Storage),
		Requests: Round((float64(use.Writes+use.Lists)*p.Writes + float64(use.Reads)*p.Reads) / requestsPerPrice),
		Download: Round(float64(use.Downloaded) / terabyte * p.Download),
	}

	cost.Money = Money{Amount: Round(cost.Storage + cost.Requests + cost.Download), Currency: p.Currency}

	return cost
}

// maxAmount keeps the result of absurd prices finite, because JSON has no infinity.
const maxAmount = 1e12

// Round rounds an amount to six decimals, which are enough for the price of one request.
func Round(amount float64) float64 { return math.Round(min(amount, maxAmount)*1e6) / 1e6 }
