package plan

import (
	"time"

	"bcm/backoff"
	"bcm/fsm"
	"bcm/fsm/catalog"
)

// The pause between an interruption and the next attempt doubles with each attempt. The first one
// is long enough for storages to learn that the interrupted attempt must not write any more.
const (
	firstRetry = 5 * time.Second
	maxRetry   = 5 * time.Minute
)

// The pause between a failed job on a storage and the next one doubles with each failure.
const (
	firstRepeat = time.Minute
	maxRepeat   = 6 * time.Hour
)

// retryAt returns when a run may be assigned. The pause after an interruption is at most maxPause.
func (w waitingRun) retryAt(maxPause time.Duration) time.Time {
	if w.run.Status != fsm.Interrupted || w.run.RetryAt != 0 {
		return w.run.RetryAt.Time()
	}

	pause := backoff.Delay(firstRetry, min(maxRetry, maxPause), int(w.run.Counted()))

	return w.meta.UpdatedAt.Add(pause).Time()
}

// repeatAt returns when the next job on a storage may be created.
func repeatAt(h *catalog.RepositoryCopy, maxPause time.Duration) time.Time {
	if h.Failures == 0 {
		return time.Time{}
	}

	pause := backoff.Delay(firstRepeat, maxPause, int(h.Failures))

	return h.TriedAt.Add(pause).Time()
}
