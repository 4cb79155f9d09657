package bucket

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"bcm/agent/storage/bucket/check"
	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/internal/backoff"
)

// The store checks its bucket regularly, and saves the counters of its use.
// [Store.Report] gives the results to the cluster.

const (
	// A check that failed is repeated after these pauses, so that the node notices when the problem is fixed.
	firstRecheck, slowestRecheck = 2 * time.Second, 5 * time.Minute

	// saveUseEvery is how often the counters of requests and traffic are saved. A crash loses the counts since
	// then.
	saveUseEvery = time.Minute
)

// checkResult is the result of the last check that no outage interrupted.
type checkResult struct {
	At           time.Time              `json:"at"`
	Capabilities fsm.BucketCapabilities `json:"capabilities"`
	Problems     []string               `json:"problems,omitempty"`

	interrupted bool // an outage has cut a later check short
}

// check checks the bucket and records the result. During an outage, the previous result stays.
func (s *Store) check(ctx context.Context, patience s3.Patience) check.Result {
	result := check.Run(ctx, s.client, check.Options{Lock: s.opt.Lock, LockFor: s.opt.LockFor, Patience: patience})
	before := *s.lastCheck.Load()
	if result.Has(check.Unavailable) || ctx.Err() != nil {
		before.interrupted = true
		s.lastCheck.Store(&before)

		return result
	}

	checked := checkResult{At: result.At, Capabilities: result.Capabilities, Problems: result.Report().Problems}
	s.lastCheck.Store(&checked)

	if err := s.index.SetValue(checkValue, checked); err != nil {
		s.log.Error("could not record the check of the bucket", "error", err)
	}

	return result
}

// logCheck logs the findings of a check that aren't among the known problems.
func (s *Store) logCheck(result check.Result, known []string) {
	for _, problem := range result.Problems {
		if !slices.Contains(known, problem.Text) {
			s.log.Error("the bucket takes no new data", "problem", problem.Text)
		}
	}

	if len(known) > 0 && len(result.Problems) == 0 {
		s.log.Info("the bucket has passed the check again")
	}
}

// Maintain implements [backend.Store]. It claims the bucket when the node is elected, renews locks,
// removes deleted blobs, and checks the bucket daily.
func (s *Store) Maintain(ctx context.Context) error {
	var running sync.WaitGroup
	for _, job := range []func(context.Context){s.owner.Run, s.worker.Run, s.repeatCheck, s.watchOutages, s.recordUse} {
		running.Go(func() { job(ctx) })
	}

	running.Wait()

	return nil
}

func (s *Store) repeatCheck(ctx context.Context) {
	for failures := 0; ; {
		last, pause := s.lastCheck.Load(), s.opt.CheckEvery
		if last.interrupted || len(last.Problems) > 0 {
			failures++
			pause = backoff.Delay(firstRecheck, slowestRecheck, failures)
		} else {
			failures = 0
		}

		if backoff.Sleep(ctx, pause) != nil {
			return
		}

		result := s.check(ctx, s3.Patience{RetryFor: time.Minute, Stall: s.opt.S3.Patience.Stall})
		if !s.lastCheck.Load().interrupted {
			s.logCheck(result, last.Problems)
		}
	}
}

// recordUse saves the counted use and the growth.
func (s *Store) recordUse(ctx context.Context) {
	for {
		s.sampleUse()

		// The trend expects free bytes. The configured capacity may change, so it gets the negated used bytes
		// instead.
		used, _ := s.totals()
		if err := errors.Join(s.saveUse(), s.trend.Add(s.now(), -used)); err != nil {
			s.log.Error("could not record the use of the bucket", "error", err)
		}

		if backoff.Sleep(ctx, saveUseEvery) != nil {
			return
		}
	}
}

// Report implements [backend.Bucket].
func (s *Store) Report() fsm.BucketReport {
	checked := s.lastCheck.Load()
	problems := slices.Clone(checked.Problems)

	failure := s.owner.Failure()
	if s.opt.S3.ReadOnly && (failure == nil || errors.Is(failure, errReadOnly)) {
		problems = append(problems, errReadOnly.Error())
	} else if failure != nil && !s3.IsOutage(failure) && len(problems) == 0 {
		problems = append(problems, failure.Error())
	}

	problems = append(problems, s.worker.Problems()...)
	if s.index.Damaged() {
		problems = append(problems, "the node's index of the bucket is damaged; restart the node to rebuild it")
	}

	tampering := s.worker.Tampering()
	if s.opt.S3.ReadOnly { // the changes of the real owner would look like tampering
		tampering = fsm.Tampering{}
	}

	return fsm.BucketReport{
		StoreID:   s.identity.ID,
		Location:  s.client.Location(),
		Prices:    s.opt.Prices,
		Outage:    s.outage(),
		Check:     fsm.BucketCheck{At: table.At(checked.At), Capabilities: checked.Capabilities, Problems: problems},
		Locks:     s.worker.Locks(),
		Tampering: tampering,
		Overhead:  s.meter.Months(overhead),
	}
}
