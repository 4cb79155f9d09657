package health

import (
	"math"
	"net/url"
	"strings"
	"time"

	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// Money appears only for storages whose configuration has prices. bcm knows no provider's price list.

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
func (m Month) pick(reported *fsm.BucketMonths, lastSize int64) fsm.BucketMonth {
	switch start := table.At(m.start); {
	case reported.Current.Start == start:
		return reported.Current
	case reported.Previous.Start == start:
		return reported.Previous
	case reported.Current.Start != 0 && reported.Current.Start < start:
		return fsm.BucketMonth{AverageStored: lastSize}
	}

	return fsm.BucketMonth{}
}

func (m Month) ofRepository(u *fsm.RepositoryUsage) fsm.BucketMonth {
	return m.pick(&u.Bucket.BucketMonths, u.Used())
}

func (m Month) ofOverhead(b *fsm.Bucket) fsm.BucketMonth {
	return m.pick(&b.Report.Overhead, b.Report.Overhead.Current.AverageStored)
}

// UseOf returns the use of a bucket by one repository.
func (m Month) UseOf(b *fsm.Bucket, u *fsm.RepositoryUsage) BucketUse {
	return m.show(b, m.ofRepository(u))
}

// Overhead returns the use of a bucket that belongs to no repository.
func (m Month) Overhead(b *fsm.Bucket) BucketUse { return m.show(b, m.ofOverhead(b)) }

// Total returns the use of a bucket by its overhead and by the repositories for which counts is
// true.
func (m Month) Total(v *fsm.View, b *fsm.Bucket, counts func(u *fsm.RepositoryUsage) bool) BucketUse {
	sum := m.ofOverhead(b)
	for u := range v.Usages.By("storage", b.Owner) {
		if counts(u) {
			one := m.ofRepository(u)
			sum.BucketUse = sum.Plus(one.BucketUse)
			sum.AverageStored += one.AverageStored
		}
	}

	return m.show(b, sum)
}

func (m Month) show(b *fsm.Bucket, figures fsm.BucketMonth) BucketUse {
	return BucketUse{
		Writes:     figures.Writes,
		Lists:      figures.Lists,
		Reads:      figures.Reads,
		Deletes:    figures.Deletes,
		Uploaded:   figures.Uploaded,
		Downloaded: figures.Downloaded,
		Stored:     figures.AverageStored,
		Cost:       costOf(&b.Report.Prices, figures.BucketUse, float64(figures.AverageStored)*m.passed),
	}
}

// HasPrices reports whether the configuration of a storage has any price.
func HasPrices(p *fsm.BucketPrices) bool {
	return p.Storage > 0 || p.Download > 0 || p.Writes > 0 || p.Reads > 0
}

// costOf returns the cost of requests and traffic, and of bytes that are stored for a whole month.
// It is nil without prices.
func costOf(p *fsm.BucketPrices, use fsm.BucketUse, byteMonths float64) *BucketCost {
	if !HasPrices(p) {
		return nil
	}

	cost := &BucketCost{
		Storage:  RoundMoney(byteMonths / terabyte * p.Storage),
		Requests: RoundMoney((float64(use.Writes+use.Lists)*p.Writes + float64(use.Reads)*p.Reads) / requestsPerPrice),
		Download: RoundMoney(float64(use.Downloaded) / terabyte * p.Download),
	}

	cost.Money = Money{Amount: RoundMoney(cost.Storage + cost.Requests + cost.Download), Currency: p.Currency}

	return cost
}

// maxAmount keeps the result of absurd prices finite, because JSON has no infinity.
const maxAmount = 1e12

// RoundMoney rounds an amount to six decimals, which are enough for the price of one request.
func RoundMoney(amount float64) float64 { return math.Round(min(amount, maxAmount)*1e6) / 1e6 }

const (
	day = 24 * time.Hour

	// wasabiMinimum is the minimum storage duration of Wasabi's standard plan.
	wasabiMinimum = 90 * day

	// sampledSlots is the number of a schedule's next slots from which its interval is averaged.
	sampledSlots = 30
)

// MinimumDuration returns how long the provider charges for an object that is deleted sooner, or 0
// if that is not known.
func MinimumDuration(r *fsm.BucketReport) time.Duration {
	if r.Prices.MinimumDuration > 0 {
		return r.Prices.MinimumDuration
	}

	endpoint, err := url.Parse(r.Location.Endpoint)
	if err == nil && strings.HasSuffix(strings.ToLower(endpoint.Hostname()), ".wasabisys.com") {
		return wasabiMinimum
	}

	return 0
}

// RetentionSpans estimates how far back the backups of tasks reach.
type RetentionSpans struct {
	view      *fsm.View
	now       time.Time
	intervals map[string]time.Duration // by id of the schedule
}

// newRetentionSpans returns an estimator that evaluates each schedule only once.
func newRetentionSpans(v *fsm.View, now time.Time) *RetentionSpans {
	return &RetentionSpans{
		view:      v,
		now:       now,
		intervals: make(map[string]time.Duration),
	}
}

// IsShorter reports whether a task deletes all its backups before they have a certain age. It is
// false for a task that keeps all backups, or that no schedule starts: a retention counts backups,
// so time alone deletes nothing.
func (s *RetentionSpans) IsShorter(t *fsm.Task, age time.Duration) bool {
	if t.Retention == (fsm.Retention{}) || !t.Enabled {
		return false
	}

	interval := s.interval(t.Schedule)
	r := t.Retention.WithDefaults()
	for _, rule := range []struct {
		count  int
		period time.Duration
	}{
		{r.Last, 0},
		{r.Hourly, time.Hour},
		{r.Daily, day},
		{r.Weekly, 7 * day},
		{r.Monthly, 30 * day},
		{r.Yearly, 365 * day},
	} {
		if float64(rule.count)*max(rule.period, interval).Hours() >= age.Hours() {
			return false
		}
	}

	return interval > 0
}

// interval returns the average time between the runs of a schedule, or 0 if it has none.
func (s *RetentionSpans) interval(id string) time.Duration {
	interval, known := s.intervals[id]
	schedule, exists := s.view.Schedules.Get(id)
	if known || !exists {
		return interval
	}

	next := model.NextSlotFunc(schedule)
	first := next(s.now)
	last := first
	for i := 0; i < sampledSlots && last != nil; i++ {
		last = next(*last)
	}

	if last != nil {
		interval = last.Sub(*first) / sampledSlots
	}

	s.intervals[id] = interval

	return interval
}
