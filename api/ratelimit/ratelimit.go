package ratelimit

import (
	"context"
	"runtime"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"bcm/fsm"
)

// Bounds of the limits.
const (
	minHashes    = 2 // at the same time; otherwise half of the processors
	maxHashes    = 16
	queuedHashes = 16
	maxNetworks  = 20_000 // that are tracked
)

// Limits are the limits of one manager. They are safe for concurrent use.
type Limits struct {
	now    func() time.Time
	hashes chan struct{} // one entry for each running password hash
	queue  chan struct{} // one entry for each running or waiting password hash

	mu      sync.Mutex
	lookups map[string]*rate.Limiter // by network
	joins   map[string]*rate.Limiter // by network
}

// New returns unused limits that read the time from now.
func New(now func() time.Time) *Limits {
	parallel := min(max(minHashes, runtime.GOMAXPROCS(0)/2), maxHashes)
	return &Limits{
		now:     now,
		hashes:  make(chan struct{}, parallel),
		queue:   make(chan struct{}, parallel+queuedHashes),
		lookups: make(map[string]*rate.Limiter),
		joins:   make(map[string]*rate.Limiter),
	}
}

// Hash calls do, which hashes a password, as soon as few enough others are running. It
// returns an error without calling do when too many are waiting or ctx ends.
func (l *Limits) Hash(ctx context.Context, do func()) error {
	select {
	case l.queue <- struct{}{}:
		defer func() { <-l.queue }()
	default:
		return fsm.Errorf(fsm.Exhausted, "too many passwords are being checked; ask again in a moment")
	}

	select {
	case l.hashes <- struct{}{}:
		defer func() { <-l.hashes }()
	case <-ctx.Done():
		return ctx.Err()
	}

	do()
	return nil
}

// Lookup reports whether this manager may ask the leader about an unknown token that was
// sent from address.
func (l *Limits) Lookup(address string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return limiter(l.lookups, Network(address), 5, 20).AllowN(l.now(), 1)
}

// Join reports whether a node at address may try to join now.
func (l *Limits) Join(address string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return limiter(l.joins, Network(address), 50, 500).AllowN(l.now(), 1)
}

// limiter returns the token bucket for a key. It forgets all buckets when there are too many.
func limiter(all map[string]*rate.Limiter, key string, perSecond rate.Limit, burst int) *rate.Limiter {
	l, ok := all[key]
	if !ok {
		if len(all) >= maxNetworks {
			clear(all)
		}
		l = rate.NewLimiter(perSecond, burst)
		all[key] = l
	}

	return l
}
