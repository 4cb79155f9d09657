package backoff

import (
	"context"
	"time"
)

// Delay returns the pause after a number of failures in a row. It is first after one failure,
// and doubles with each further one until it reaches limit. It uses no clock, so deterministic
// code may call it.
func Delay(first, limit time.Duration, failures int) time.Duration {
	delay := first
	for ; failures > 1 && delay > 0; failures-- {
		if delay > limit/2 {
			return limit
		}
		delay *= 2
	}

	return min(delay, limit)
}

// Backoff counts the failures of one loop. It is not safe for concurrent use.
type Backoff struct {
	first    time.Duration
	limit    time.Duration
	failures int
}

// New returns a backoff whose pauses begin with first and double until they reach limit.
func New(first, limit time.Duration) *Backoff {
	return &Backoff{first: first, limit: limit}
}

// Next counts a failure and returns the pause after it.
func (b *Backoff) Next() time.Duration {
	b.failures++
	return Delay(b.first, b.limit, b.failures)
}

// Wait counts a failure and sleeps for the pause after it; see [Sleep].
func (b *Backoff) Wait(ctx context.Context) error {
	return Sleep(ctx, b.Next())
}

// Reset forgets the failures, after a success.
func (b *Backoff) Reset() {
	b.failures = 0
}

// Sleep waits for the duration. If the context ends first, it returns the context's error.
func Sleep(ctx context.Context, duration time.Duration) error {
	timer := time.NewTimer(duration)
	defer timer.Stop()

	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
