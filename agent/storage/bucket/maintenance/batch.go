package maintenance

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"bcm/agent/storage/bucket/s3"
)

const (
	// parallelRequests is the number of requests that a batch makes at once.
	parallelRequests = 8
	// maxFailuresInARow ends a batch: the bucket is down, or the keys lack a right.
	maxFailuresInARow = 100
)

// batch makes the owner's requests for many objects. A failed request doesn't stop the others.
type batch struct {
	ctx     context.Context
	worker  *Worker
	running errgroup.Group

	mu             sync.Mutex
	failuresInARow int
	lastFailure    error
}

// newBatch returns a batch whose requests give up soon, because the next pass repeats them anyway.
func (w *Worker) newBatch(ctx context.Context) *batch {
	b := &batch{worker: w}
	b.running.SetLimit(parallelRequests)
	b.ctx = s3.WithPatience(ctx, s3.Patience{
		RetryFor: w.partOfPeriod(40, shortestInterval, 20*time.Second),
		Stall:    w.partOfPeriod(10, 2*time.Second, time.Minute),
	})

	return b
}

// start begins a request as soon as there is room. It returns false if the batch has to end.
func (b *batch) start(request func(context.Context) error) bool {
	if b.hasGivenUp() || !b.mayGoOn() {
		return false
	}

	b.running.Go(func() error {
		if b.mayGoOn() { // waiting for room may have taken long
			b.note(request(b.ctx))
		}

		return nil
	})

	return true
}

func (b *batch) mayGoOn() bool { return b.ctx.Err() == nil && b.worker.mayChange() }

func (b *batch) hasGivenUp() bool {
	b.mu.Lock()
	defer b.mu.Unlock()

	return b.failuresInARow >= maxFailuresInARow
}

func (b *batch) note(err error) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if err == nil {
		b.failuresInARow = 0
		return
	}

	b.failuresInARow++
	b.lastFailure = err
}

// wait waits for all requests, and returns the last failure.
func (b *batch) wait() error {
	_ = b.running.Wait() // the requests return no errors

	return b.lastFailure
}
