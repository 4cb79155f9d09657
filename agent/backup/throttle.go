package backup

import (
	"context"
	"fmt"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"bcm/agent/backup/bottleneck"
	"bcm/fsm"
	"bcm/fsm/calendar"
)

// Throttle limits the rate of a transfer. The limits may depend on the time of day, so the rate
// can change during the transfer. A nil Throttle doesn't limit anything. It is safe for
// concurrent use.
type Throttle struct {
	limits []fsm.Bandwidth
	zones  []*time.Location

	mu         sync.Mutex
	bucket     *rate.Limiter // nil while there is no limit
	nextChange time.Time     // when to evaluate the limits again
}

// NewThrottle returns a throttle for the limits, or nil if there are none.
func NewThrottle(limits []fsm.Bandwidth) (*Throttle, error) {
	if len(limits) == 0 {
		return nil, nil //nolint:nilnil // no limit
	}

	t := &Throttle{limits: limits}
	for _, l := range limits {
		zone, err := calendar.ZoneNamed(l.Zone)
		if err != nil {
			return nil, fmt.Errorf("bandwidth limit: %w", err)
		}
		t.zones = append(t.zones, zone)
	}

	return t, nil
}

// Take waits until some bytes may be sent and returns how many, at most limit.
func (t *Throttle) Take(ctx context.Context, limit int) (int, error) {
	if t == nil {
		return limit, ctx.Err()
	}

	bucket := t.currentBucket()
	if bucket == nil {
		return limit, ctx.Err()
	}

	defer bottleneck.Of(ctx).During(bottleneck.Limit)()
	n := min(limit, bucket.Burst())
	if err := bucket.WaitN(ctx, n); err != nil {
		return 0, err
	}

	return n, nil
}

// A bucket holds only a fraction of a second's bytes, so that a changed rate takes effect soon.
const (
	bucketsPerSecond = 4
	maxBurst         = 1 << 20
)

// currentBucket returns the bucket for the limits that apply now.
func (t *Throttle) currentBucket() *rate.Limiter {
	t.mu.Lock()
	defer t.mu.Unlock()

	now := time.Now()
	if now.Before(t.nextChange) {
		return t.bucket
	}

	lowestRate, untilChange := int64(0), time.Hour // at most an hour, in case the clock is changed
	for i := range t.limits {
		bytes, validFor := t.limits[i].At(now, t.zones[i])
		untilChange = min(untilChange, validFor)
		if bytes > 0 && (lowestRate == 0 || bytes < lowestRate) {
			lowestRate = bytes
		}
	}

	t.nextChange = now.Add(untilChange)
	burst := int(min(max(lowestRate/bucketsPerSecond, 1), maxBurst))
	switch {
	case lowestRate == 0:
		t.bucket = nil
	case t.bucket == nil || t.bucket.Limit() != rate.Limit(lowestRate):
		t.bucket = rate.NewLimiter(rate.Limit(lowestRate), burst)
	}

	return t.bucket
}
