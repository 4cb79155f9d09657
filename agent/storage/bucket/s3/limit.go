package s3

import (
	"context"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"bcm/internal/backoff"
)

// maxParallel is the number of requests that may run in parallel, unless the bucket asks to slow down.
const maxParallel = 32

// parallelLimit halves the number of parallel requests when the bucket asks to slow down, and raises it by one
// after as many successes as the current limit.
type parallelLimit struct {
	mutex     sync.Mutex
	limit     int
	active    int
	successes int
	halvings  int
	waiting   []chan struct{} // first come, first served
}

func newParallelLimit() *parallelLimit { return &parallelLimit{limit: maxParallel} }

// acquire waits for a free slot. It returns how often the limit has been halved so far, which the caller
// passes to release.
func (p *parallelLimit) acquire(ctx context.Context) (halvings int, err error) {
	turn := make(chan struct{})

	p.mutex.Lock()
	p.waiting = append(p.waiting, turn)
	p.admit()
	p.mutex.Unlock()

	select {
	case <-turn:
	case <-ctx.Done():
	}

	p.mutex.Lock()
	defer p.mutex.Unlock()

	if i := slices.Index(p.waiting, turn); i >= 0 {
		p.waiting = slices.Delete(p.waiting, i, i+1)
		return 0, ctx.Err()
	}

	return p.halvings, nil
}

// release frees a slot. Requests that were sent together halve the limit only once.
func (p *parallelLimit) release(halvings int, slowDown bool) {
	p.mutex.Lock()
	defer p.mutex.Unlock()

	switch {
	case slowDown && halvings == p.halvings:
		p.limit, p.successes = max(p.limit/2, 1), 0
		p.halvings++
	case !slowDown:
		p.successes++
	}

	if p.successes >= p.limit {
		p.limit, p.successes = min(p.limit+1, maxParallel), 0
	}

	p.active--
	p.admit()
}

func (p *parallelLimit) admit() {
	for p.active < p.limit && len(p.waiting) > 0 {
		close(p.waiting[0])
		p.waiting = p.waiting[1:]
		p.active++
	}
}

// newRequestLimit returns nil if there is no limit.
func newRequestLimit(perSecond float64) *rate.Limiter {
	if perSecond <= 0 {
		return nil
	}

	return rate.NewLimiter(rate.Limit(perSecond), int(min(max(perSecond/10, 1), maxParallel)))
}

// newBandwidthLimit returns nil if there is no limit. Its burst is small, so that each of many
// transfers sends something before the server gives up on it.
func newBandwidthLimit(bytesPerSecond int64) *rate.Limiter {
	if bytesPerSecond <= 0 {
		return nil
	}

	return rate.NewLimiter(rate.Limit(bytesPerSecond), int(min(max(bytesPerSecond/20, 1), 1<<20)))
}

// waitFor waits for n tokens; n must not exceed the limiter's burst. Unlike [rate.Limiter.WaitN], it only
// fails with the context's error.
func waitFor(ctx context.Context, limit *rate.Limiter, n int) error {
	if limit == nil || n == 0 {
		return nil
	}

	reservation := limit.ReserveN(time.Now(), n)
	if reservation.Delay() == 0 {
		return nil
	}

	err := backoff.Sleep(ctx, reservation.Delay())
	if err != nil {
		reservation.Cancel()
	}

	return err
}

// portion shortens a buffer to the bytes that one call of waitFor may take.
func portion(buffer []byte, limit *rate.Limiter) []byte {
	if limit == nil {
		return buffer
	}

	return buffer[:min(len(buffer), limit.Burst())]
}
