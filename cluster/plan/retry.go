package plan

import (
	"time"

	"bcm/fsm"
	"bcm/internal/backoff"
)

// The pause between an interruption and the next attempt doubles with each attempt. The first one
// is long enough for storages to learn that the interrupted attempt must not write any more.
const (
	firstRunRetryPause = 5 * time.Second
	maxRunRetryPause   = 5 * time.Minute
)

// The pause between a failed job on a storage and the next one doubles with each failure.
const (
	firstJobRetryPause = time.Minute
	maxJobRetryPause   = 6 * time.Hour
)

// retryAt returns when a run may be assigned. The pause after an interruption is at most maxPause.
func (w waitingRun) retryAt(maxPause time.Duration) time.Time {
	if w.run.Status != fsm.Interrupted || w.run.RetryAt != 0 || w.run.Cause == fsm.CauseOtherFiles {
		return w.run.RetryAt.Time()
	}

	pause := backoff.Delay(firstRunRetryPause, min(maxRunRetryPause, maxPause), int(w.run.Counted()))

	return w.meta.UpdatedAt.Add(pause).Time()
}

// jobRetryAt returns when the next job on a storage may be created.
func jobRetryAt(repoCopy fsm.Replica, maxPause time.Duration) time.Time {
	if repoCopy.Failures == 0 {
		return time.Time{}
	}
	if repoCopy.Full {
		maxPause = min(maxPause, maxFullCopyPause)
	}

	pause := backoff.Delay(firstJobRetryPause, maxPause, int(repoCopy.Failures))

	return repoCopy.TriedAt.Add(pause).Time()
}
