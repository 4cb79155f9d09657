package agent

import (
	"context"
	"errors"
	"sync"
	"time"

	"bcm/backoff"
	"bcm/fsm"

	"github.com/hashicorp/go-hclog"
)

// Waits between attempts to report.
const (
	minReport     = 200 * time.Millisecond
	maxReport     = 5 * time.Minute
	reportTimeout = 15 * time.Second
	minWait       = time.Second // a nudge shortens no pause below this
)

// key identifies an attempt.
type key struct {
	ID      string
	Attempt int32
}

// post is one report to deliver.
type post struct {
	key
	start bool // reports the start; obsolete once the attempt has ended
}

// outbox repeats each report until a manager answers it, with one goroutine per report.
type outbox struct {
	deliver func(context.Context, post) error // nil: delivered, or refused for good
	log     hclog.Logger

	mu      sync.Mutex
	open    map[post]bool
	wake    chan struct{} // closed by nudge, to retry early
	index   uint64        // of the state when wake was created
	pending sync.WaitGroup
}

func newOutbox(deliver func(context.Context, post) error, log hclog.Logger) *outbox {
	return &outbox{
		deliver: deliver,
		log:     log,
		open:    make(map[post]bool),
		wake:    make(chan struct{}),
	}
}

// add reports the result of an attempt, unless that is already in progress.
func (b *outbox) add(ctx context.Context, k key) { b.put(ctx, post{k, false}) }

// addStart reports that an attempt has started.
func (b *outbox) addStart(ctx context.Context, k key) { b.put(ctx, post{k, true}) }

func (b *outbox) put(ctx context.Context, p post) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.open[p] {
		return
	}

	b.open[p] = true
	b.pending.Go(func() { b.send(ctx, p) })
}

// send retries until the report is answered or ctx ends.
func (b *outbox) send(ctx context.Context, p post) {
	pauses := backoff.New(minReport, maxReport)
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

	delete(b.open, p)
}

// pause waits for d, or less if nudge is called.
func (b *outbox) pause(ctx context.Context, d time.Duration) bool {
	b.mu.Lock()
	wake := b.wake
	b.mu.Unlock()

	if d > minWait {
		if backoff.Sleep(ctx, jitter(minWait)) != nil {
			return false
		}
		d -= minWait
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

// nudge triggers a retry of all waiting reports if the state's index has changed, because then
// there is a leader.
func (b *outbox) nudge(index uint64) {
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
	return len(b.open)
}

// drain waits until every report is delivered or ctx ends.
func (b *outbox) drain(ctx context.Context) {
	for b.count() > 0 && backoff.Sleep(ctx, 20*time.Millisecond) == nil {
	}
}

// wait waits for all goroutines to return. Nothing may be added after the call.
func (b *outbox) wait() { b.pending.Wait() }

// unreported returns the attempts with a result that no manager has answered.
func (a *Agent) unreported() []key {
	a.mu.Lock()
	defer a.mu.Unlock()

	var keys []key
	unanswered := func(at *attempt) bool { return at.hasResult() && at.Event != acknowledged }
	for _, at := range a.journal.all(unanswered) {
		keys = append(keys, key{at.ID, at.Number})
	}

	return keys
}

// deliver sends one report once.
func (a *Agent) deliver(ctx context.Context, p post) error {
	a.mu.Lock()
	at := a.journal.get(p.ID, p.Attempt)
	var cmd fsm.Command
	switch {
	case at == nil:
	case !p.start && at.hasResult():
		cmd = at.report()
	case p.start && !at.hasResult():
		cmd = commandsOf(at.Kind).start(p.ID, p.Attempt)
	}

	a.mu.Unlock()
	if cmd == nil {
		return nil
	}

	one, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()

	if err := a.reportCleanup(one, p); err != nil {
		return err
	}

	err := a.cfg.Cluster.Report(one, a.cfg.Node, cmd)
	var refused *fsm.Error
	if errors.As(err, &refused) && Definitive(refused.Code) {
		a.log.Info("report refused", "run", p.ID, "attempt", p.Attempt, "reason", refused.Message)
		if p.start {
			a.withdraw(p.key) // the order was outdated: the attempt has ended or belongs to another node
		}
		return a.acknowledge(p, refused.Code)
	}

	if err != nil {
		return err
	}

	return a.acknowledge(p, "")
}

// withdraw stops a running attempt.
func (a *Agent) withdraw(k key) {
	a.mu.Lock()
	defer a.mu.Unlock()
	j := a.jobs[k.ID]
	if j != nil && j.order.Attempt == k.Attempt {
		j.cancel(ErrWithdrawn)
	}
}

func (a *Agent) acknowledge(p post, code fsm.Code) error {
	if p.start {
		return nil
	}

	return a.record(record{
		Event:   acknowledged,
		ID:      p.ID,
		Attempt: p.Attempt,
		Refused: code,
	})
}
