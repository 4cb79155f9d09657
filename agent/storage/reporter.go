package storage

import (
	"context"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/storage/backend"
	"bcm/fsm"
	"bcm/fsm/command"
)

const (
	// bucketCheckEvery is how often a [bucketReporter] looks at its bucket's report.
	bucketCheckEvery = time.Second
	// countersEvery is how often counters are reported that change even while the storage is idle.
	countersEvery = 15 * time.Minute
	// warnAfter is how long reports may fail before the log says so. Short failures are normal while
	// the managers elect a leader.
	warnAfter = 10 * time.Second
)

// bucketReporter tells the cluster about a storage's bucket, and passes the cluster's election on
// to the store.
type bucketReporter struct {
	store backend.Bucket
	send  func(context.Context, fsm.Command) error
	log   hclog.Logger

	mandate atomic.Pointer[mandate] // nil before the first standing order
	hadWork atomic.Bool             // a run has caused costs since the last report
	wake    chan struct{}

	// Only run uses these.
	reported      fsm.BucketReport
	reportedUnder mandate
	reportedAt    time.Time
	failingSince  time.Time
	warned        bool
}

// mandate is what a standing order says about a bucket. With each new one, the cluster may lack the
// earlier reports.
type mandate struct {
	epoch     uint64
	ownership fsm.BucketOwnership // zero if the storage is not the owner
}

func (m *mandate) isOwner() bool { return m != nil && m.ownership.StoreID != "" }

// setOwnership sets or confirms the ownership. One for another bucket doesn't count: the cluster
// doesn't know yet that the configuration has changed.
func (r *bucketReporter) setOwnership(o *fsm.BucketOwnership, epoch uint64) {
	next := mandate{epoch: epoch}
	if o != nil && o.StoreID == r.store.Report().StoreID {
		next.ownership = *o
	} else {
		o = nil
	}

	r.store.SetOwnership(o)

	before := r.mandate.Swap(&next)
	if before != nil && *before == next {
		return
	}

	if next.isOwner() {
		r.log.Info("elected as the owner of the bucket", "epoch", o.Fence.Epoch, "index", o.Fence.Index)
	} else if before.isOwner() {
		r.log.Warn("no longer the owner of the bucket")
	}

	notify(r.wake)
}

// notify wakes the receiver of a channel with a buffer of one.
func notify(wake chan<- struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}

// run reports until ctx ends. It does nothing before the first standing order.
func (r *bucketReporter) run(ctx context.Context) {
	timer := time.NewTimer(bucketCheckEvery)
	defer timer.Stop()

	for {
		select {
		case <-timer.C:
		case <-r.wake:
		case <-ctx.Done():
			return
		}

		pause := bucketCheckEvery
		err := r.report(ctx)
		if err != nil && ctx.Err() == nil {
			r.noteFailure(err)
			pause = checkEvery
		}

		timer.Reset(pause)
	}
}

// report sends the store's report if it is due.
func (r *bucketReporter) report(ctx context.Context) error {
	under, current := r.mandate.Load(), r.store.Report()
	if under == nil || current.StoreID == "" {
		return nil
	}

	known := !r.reportedAt.IsZero() && *under == r.reportedUnder
	if known && !r.isDue(&current) {
		return nil
	}

	r.hadWork.Store(false)
	if err := r.send(ctx, &command.ReportBucket{Report: current}); err != nil {
		r.reportedAt = time.Time{} // the cluster may have applied it nevertheless
		return err
	}

	r.reported, r.reportedUnder = current, *under
	r.reportedAt = time.Now()
	r.failingSince, r.warned = time.Time{}, false

	return nil
}

// isDue reports whether a report differs enough from the last one for an entry in the replicated log.
func (r *bucketReporter) isDue(current *fsm.BucketReport) bool {
	last, age := &r.reported, time.Since(r.reportedAt)

	switch {
	case reflect.DeepEqual(last, current):
		return false
	case conditionOf(last) != conditionOf(current) || !slices.Equal(last.Check.Problems, current.Check.Problems):
		return true
	case last.Tampering.LastSeen != current.Tampering.LastSeen && age >= checkEvery:
		return true
	case last.Locks.FirstEnd != current.Locks.FirstEnd && age >= lockReportDelay(last.Locks, current.Locks):
		return true
	case r.hadWork.Load() || last.Outage != current.Outage || last.Locks.Failure != current.Locks.Failure:
		return age >= reportEvery
	}

	return age >= countersEvery
}

// condition has the facts of a report whose change the cluster must hear of at once.
type condition struct {
	location     fsm.BucketLocation
	capabilities fsm.BucketCapabilities
	lockSettings string
	outage       bool
	tampering    bool
	hasLocks     bool
	lacksLocks   bool
	renewalFails bool
}

func conditionOf(r *fsm.BucketReport) condition {
	return condition{
		location:     r.Location,
		capabilities: r.Check.Capabilities,
		lockSettings: r.Locks.Settings(),
		outage:       r.Outage.Since != 0,
		tampering:    r.Tampering.LastSeen != 0,
		hasLocks:     r.Locks.FirstEnd != 0,
		lacksLocks:   r.Locks.Unlocked > 0,
		renewalFails: r.Locks.Failure != "",
	}
}

// lockReportDelay returns how long a new end of the first lock may stay unreported. Locks are renewed
// when half of their period is left, and the cluster raises an alert at a quarter. It must hear of a
// renewal well before that, and soon after one that ends an alert.
func lockReportDelay(last, current fsm.BucketLocks) time.Duration {
	left := time.Until(min(last.FirstEnd, current.FirstEnd).Time())
	if left < current.Period/3 {
		return min(current.Period/16, checkEvery)
	}

	return min(current.Period/16, countersEvery)
}

// noteFailure logs once that reports keep failing.
func (r *bucketReporter) noteFailure(err error) {
	if r.failingSince.IsZero() {
		r.failingSince = time.Now()
	}

	if !r.warned && time.Since(r.failingSince) >= warnAfter {
		r.warned = true
		r.log.Warn("could not report the bucket; it gets no data until the cluster knows it", "error", err)
	}
}

// differsBeyondUpkeep reports whether two reports of a repository differ in more than the costs that
// arise without any run: those of renewing locks, and of keeping the data.
func differsBeyondUpkeep(a, b fsm.UsageReport) bool {
	for _, r := range []*fsm.UsageReport{&a, &b} {
		r.Bucket.Current.Writes = 0
		r.Bucket.Current.AverageStored = 0
	}

	return a != b
}
