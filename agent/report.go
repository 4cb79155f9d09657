package agent

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/internal/backoff"
)

// Waits between attempts to report.
const (
	minReportPause     = 200 * time.Millisecond
	maxReportPause     = 5 * time.Minute
	reportTimeout      = 15 * time.Second
	minEarlyRetryPause = time.Second // retryEarly shortens no pause below this
)

// attemptKey identifies an attempt.
type attemptKey struct {
	ID      string
	Attempt int32
}

// pendingReport is one report to deliver.
type pendingReport struct {
	attemptKey
	isStart bool // reports the start; obsolete once the attempt has ended
}

// outbox repeats each report until a manager answers it, with one goroutine per report.
type outbox struct {
	deliver func(context.Context, pendingReport) error // returns nil if no retry is needed
	log     hclog.Logger

	mu       sync.Mutex
	inFlight map[pendingReport]bool
	wake     chan struct{} // closed by retryEarly, to retry early
	index    uint64        // raft index at which wake was created
	pending  sync.WaitGroup
}

func newOutbox(deliver func(context.Context, pendingReport) error, log hclog.Logger) *outbox {
	return &outbox{
		deliver:  deliver,
		log:      log,
		inFlight: make(map[pendingReport]bool),
		wake:     make(chan struct{}),
	}
}

// addResult reports the result of an attempt, unless that is already in progress.
func (b *outbox) addResult(ctx context.Context, k attemptKey) {
	b.enqueue(ctx, pendingReport{k, false})
}

// addStart reports that an attempt has started.
func (b *outbox) addStart(ctx context.Context, k attemptKey) { b.enqueue(ctx, pendingReport{k, true}) }

func (b *outbox) enqueue(ctx context.Context, p pendingReport) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.inFlight[p] {
		return
	}

	b.inFlight[p] = true
	b.pending.Go(func() { b.send(ctx, p) })
}

// send retries until the report is answered or ctx ends.
func (b *outbox) send(ctx context.Context, p pendingReport) {
	pauses := backoff.New(minReportPause, maxReportPause)
	for {
		err := b.deliver(ctx, p)
		if err == nil || ctx.Err() != nil {
			break
		}

		b.log.Debug("report not delivered yet", "run", p.ID, "attempt", p.Attempt, "error", err)
		if !b.pause(ctx, jitter(pauses.Next())) {
			break
		}
	}

	b.mu.Lock()
	defer b.mu.Unlock()

	delete(b.inFlight, p)
}

// pause waits for d, or less if retryEarly is called.
func (b *outbox) pause(ctx context.Context, d time.Duration) bool {
	b.mu.Lock()
	wake := b.wake
	b.mu.Unlock()

	if d > minEarlyRetryPause {
		if backoff.Sleep(ctx, jitter(minEarlyRetryPause)) != nil {
			return false
		}
		d -= minEarlyRetryPause
	} else {
		wake = nil
	}

	t := time.NewTimer(d)
	defer t.Stop()

	select {
	case <-t.C:
	case <-wake:
	case <-ctx.Done():
		return false
	}

	return true
}

// retryEarly triggers a retry of all waiting reports if the state's index has changed, because then
// there is a leader.
func (b *outbox) retryEarly(index uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if index == b.index {
		return
	}

	b.index = index
	close(b.wake)
	b.wake = make(chan struct{})
}

// count returns the number of open reports.
func (b *outbox) count() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.inFlight)
}

// drain waits until every report is delivered or ctx ends.
func (b *outbox) drain(ctx context.Context) {
	for b.count() > 0 && backoff.Sleep(ctx, 20*time.Millisecond) == nil {
	}
}

// wait waits for all goroutines to return. Nothing may be added after the call.
func (b *outbox) wait() { b.pending.Wait() }

// unreported returns the attempts with a result that no manager has answered.
func (a *Agent) unreported() []attemptKey {
	a.mu.Lock()
	defer a.mu.Unlock()

	var keys []attemptKey
	unanswered := func(at *attempt) bool { return at.hasResult() && at.Event != eventAcknowledged }
	for _, at := range a.journal.filter(unanswered) {
		keys = append(keys, attemptKey{at.ID, at.Number})
	}

	return keys
}

// deliver sends one report once.
func (a *Agent) deliver(ctx context.Context, p pendingReport) error {
	a.mu.Lock()
	at := a.journal.get(p.ID, p.Attempt)
	var cmd fsm.Command
	switch {
	case at == nil:
	case !p.isStart && at.hasResult():
		cmd = at.report()
	case p.isStart && !at.hasResult():
		cmd = reportCommandsFor(at.Kind).start(p.ID, p.Attempt)
	}

	a.mu.Unlock()
	if cmd == nil {
		return nil
	}

	callCtx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()

	if err := a.reportCleanup(callCtx, p); err != nil {
		return err
	}

	err := a.cfg.Cluster.Report(callCtx, a.cfg.Node, cmd)
	var refused *fsm.Error
	if errors.As(err, &refused) && IsFinalCode(refused.Code) {
		a.log.Info("report refused", "run", p.ID, "attempt", p.Attempt, "reason", refused.Message)
		if p.isStart {
			a.withdraw(p.attemptKey) // the order was outdated: the attempt has ended or belongs to another node
		}
		return a.acknowledge(p, refused.Code)
	}

	if err != nil {
		return err
	}

	return a.acknowledge(p, "")
}

// withdraw stops a running attempt.
func (a *Agent) withdraw(k attemptKey) {
	a.mu.Lock()
	defer a.mu.Unlock()
	j := a.jobs[k.ID]
	if j != nil && j.order.Attempt == k.Attempt {
		j.cancel(ErrWithdrawn)
	}
}

func (a *Agent) acknowledge(p pendingReport, code fsm.Code) error {
	if p.isStart {
		return nil
	}

	return a.writeJournal(record{
		Event:   eventAcknowledged,
		ID:      p.ID,
		Attempt: p.Attempt,
		Refused: code,
	})
}
