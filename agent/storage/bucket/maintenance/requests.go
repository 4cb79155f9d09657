package maintenance

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"bcm/agent/storage/bucket/s3"
)

const (
	// parallelRequests is the number of requests that a group makes at once.
	parallelRequests = 8
	// maxFailuresInARow is the number of consecutive failures after which a group starts no more requests. The
	// bucket is then probably down, or the access keys lack a permission.
	maxFailuresInARow = 100
)

// requestGroup makes the owner's requests for many objects in parallel. A failed request doesn't stop
// the others.
type requestGroup struct {
	ctx     context.Context
	allowed func() bool
	running errgroup.Group

	mu             sync.Mutex
	failuresInARow int
	lastFailure    error
}

// newRequestGroup returns a group whose requests give up soon, because the next pass repeats them anyway.
func (w *Worker) newRequestGroup(ctx context.Context) *requestGroup {
	g := &requestGroup{allowed: w.mayChange}
	g.running.SetLimit(parallelRequests)
	g.ctx = s3.WithPatience(ctx, s3.Patience{
		RetryFor: w.fractionOfLockPeriod(40, shortestInterval, 20*time.Second),
		Stall:    w.fractionOfLockPeriod(10, 2*time.Second, time.Minute),
	})

	return g
}

// start begins a request as soon as fewer than parallelRequests are running. It returns false, without
// starting it, if too many have failed, the context has ended, or the node is no longer the owner.
func (g *requestGroup) start(request func(context.Context) error) bool {
	if g.hasGivenUp() || !g.mayContinue() {
		return false
	}

	g.running.Go(func() error {
		if g.mayContinue() { // the wait for a free slot may have been long
			g.note(request(g.ctx))
		}

		return nil
	})

	return true
}

func (g *requestGroup) mayContinue() bool { return g.ctx.Err() == nil && g.allowed() }

func (g *requestGroup) hasGivenUp() bool {
	g.mu.Lock()
	defer g.mu.Unlock()

	return g.failuresInARow >= maxFailuresInARow
}

func (g *requestGroup) note(err error) {
	g.mu.Lock()
	defer g.mu.Unlock()

	if err == nil {
		g.failuresInARow = 0
		return
	}

	g.failuresInARow++
	g.lastFailure = err
}

// wait waits for all requests, and returns the last failure.
func (g *requestGroup) wait() error {
	_ = g.running.Wait() // the requests return no errors

	return g.lastFailure
}
