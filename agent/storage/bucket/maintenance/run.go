package maintenance

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"bcm/fsm"
	"bcm/internal/backoff"
)

const (
	day = 24 * time.Hour

	// shortestInterval is the least time between two passes of a job. It only matters for the lock
	// periods of a few seconds with which people try a bucket out.
	shortestInterval = 200 * time.Millisecond
	// objectsPerPage is the number of objects that one request lists.
	objectsPerPage = 1000
)

// job is work that a worker repeats.
type job struct {
	name    string
	allowed func() bool
	pass    func(context.Context) error
	wait    func() time.Duration // until the next pass
}

// Run maintains the bucket until ctx ends. Except for renewals, it works only for the confirmed owner, and
// after [Worker.TakeOver]. The jobs run side by side, so that a long listing delays no renewal.
func (w *Worker) Run(ctx context.Context) {
	reap := func(ctx context.Context) error {
		_, err := w.Reap(ctx)
		return err
	}

	jobs := []job{
		{"removal", w.mayChange, reap, w.removalInterval},
		{"comparison", w.mayChange, w.compareIfDue, w.pollInterval},
		{"lost blobs", w.mayChange, w.retryLost, func() time.Duration { return firstRetry }},
		{"index snapshot", w.mayChange, w.saveSnapshotIfDue, w.pollInterval},
		{"findings", w.mayChange, func(context.Context) error { return w.findings.save() }, w.pollInterval},
	}
	if w.cfg.Mode != fsm.NoLock {
		jobs = append(jobs,
			job{"renewal", w.mayRenew, w.Renew, w.renewalInterval},
			job{"verification", w.mayChange, w.verifyDue, w.retryInterval})
	}

	var running sync.WaitGroup
	for _, j := range jobs {
		running.Go(func() { w.repeat(ctx, j) })
	}

	running.Wait()
}

func (w *Worker) repeat(ctx context.Context, j job) {
	for failing := false; ; {
		wait := min(time.Second, w.pollInterval())

		if j.allowed() {
			err := j.pass(ctx)
			failed := err != nil && ctx.Err() == nil && !errors.Is(err, errNotOwner)
			if failed && !failing {
				w.log.Warn("bucket maintenance failed; it will be tried again", "job", j.name, "error", err)
			}

			failing, wait = failed, j.wait()
		}

		if backoff.Sleep(ctx, wait) != nil {
			return
		}
	}
}

// fractionOfLockPeriod returns the period of the object locks divided by divisor, kept between least and most.
// Without object locks, it returns most.
func (w *Worker) fractionOfLockPeriod(divisor int, least, most time.Duration) time.Duration {
	if w.cfg.Period == 0 {
		return most
	}

	return min(max(w.cfg.Period/time.Duration(divisor), least), most)
}

// pollInterval is how often jobs look whether they are due.
func (w *Worker) pollInterval() time.Duration {
	return w.fractionOfLockPeriod(60, shortestInterval, 10*time.Second)
}

// retryInterval is the time after which a failed request is made again.
func (w *Worker) retryInterval() time.Duration {
	return w.fractionOfLockPeriod(60, shortestInterval, time.Hour)
}

// pages returns the number of requests that a listing of the bucket takes. It is a count, typed as a Duration
// only so that callers can multiply intervals by it.
func (w *Worker) pages() time.Duration { return time.Duration(w.objectCount()/objectsPerPage + 1) }

// comparisonInterval grows with the number of objects, up to a day, so that the listings cost about the same
// per day for a store of any size.
func (w *Worker) comparisonInterval() time.Duration {
	return min(w.pages()*w.fractionOfLockPeriod(4, time.Second, 2*time.Minute), day)
}

// snapshotInterval is an hour for small stores, and a day for large ones.
func (w *Worker) snapshotInterval() time.Duration {
	return min(w.pages()*w.fractionOfLockPeriod(1, time.Second, time.Hour), day)
}

func (w *Worker) removalInterval() time.Duration {
	return min(max(w.cfg.KeepDeleted/10, w.cfg.Period/60, time.Second), 5*time.Minute)
}

// spread returns a duration below limit that is always the same for a seed, and evenly distributed
// over all seeds.
func spread(limit time.Duration, seed, salt uint64) time.Duration {
	return time.Duration(rand.NewPCG(seed, salt).Uint64() % uint64(max(limit, 1)))
}
