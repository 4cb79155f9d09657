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

	pause := backoff.Delay(firstJobRetryPause, maxPause, int(repoCopy.Failures))

	return repoCopy.TriedAt.Add(pause).Time()
}

// maxFullCopyPause is short, because a storage can get room at any time.
const maxFullCopyPause = 20 * time.Minute

// copyRetryAt is like jobRetryAt. A full copy tries again at once after a prune, and after its verification.
func copyRetryAt(v *fsm.View, target fsm.Replica, maxPause time.Duration) time.Time {
	if !target.Full {
		return jobRetryAt(target, maxPause)
	}

	whole, _ := v.Repositories.Get(v.WholeRepository(target.Repository))
	verification, _ := v.Jobs.Get(target.Verification)
	if max(fsm.ValueOf(whole).PrunedAt, fsm.ValueOf(verification).FinishedAt) > target.TriedAt {
		return time.Time{}
	}

	return jobRetryAt(target, min(maxPause, maxFullCopyPause))
}
