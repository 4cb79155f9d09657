package buckets

import (
	"net/url"
	"strings"
	"time"

	"bcm/api/timetable"
	"bcm/fsm"
	"bcm/fsm/bucket"
	"bcm/fsm/catalog"
)

const (
	day = 24 * time.Hour

	// wasabiMinimum is the minimum storage duration of Wasabi's standard plan.
	wasabiMinimum = 90 * day

	// sampledSlots is the number of a schedule's next slots from which its interval is averaged.
	sampledSlots = 30
)

// MinimumDuration returns how long the provider charges for an object that is deleted sooner, or 0
// if that is not known.
func MinimumDuration(r *bucket.Report) time.Duration {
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

// NewRetentionSpans returns an estimator that evaluates each schedule only once.
func NewRetentionSpans(v *fsm.View, now time.Time) *RetentionSpans {
	return &RetentionSpans{
		view:      v,
		now:       now,
		intervals: make(map[string]time.Duration),
	}
}

// IsShorter reports whether a task deletes all its backups before they have a certain age. It is
// false for a task that keeps all backups, or that no schedule starts: a retention counts backups,
// so time alone deletes nothing.
func (s *RetentionSpans) IsShorter(t *catalog.Task, age time.Duration) bool {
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

	next := timetable.NextFunc(schedule)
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
