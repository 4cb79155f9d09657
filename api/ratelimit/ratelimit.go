package ratelimit

import (
	"context"
	"runtime"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"
	"golang.org/x/time/rate"

	"bcm/fsm"
)

// Bounds of the limits.
const (
	minHashes    = 2 // concurrent hashes; half of the processors if that is more
	maxHashes    = 16
	queuedHashes = 16
	maxNetworks  = 20_000 // networks for which each limit keeps a token bucket
)

// Limits are the limits of one manager. They are safe for concurrent use.
type Limits struct {
	now    func() time.Time
	hashes chan struct{} // one entry for each running password hash
	queue  chan struct{} // one entry for each running or waiting password hash

	lookups *networkLimit
	joins   *networkLimit
}

// New returns unused limits that read the time from now.
func New(now func() time.Time) *Limits {
	parallel := min(max(minHashes, runtime.GOMAXPROCS(0)/2), maxHashes)
	return &Limits{
		now:     now,
		hashes:  make(chan struct{}, parallel),
		queue:   make(chan struct{}, parallel+queuedHashes),
		lookups: newNetworkLimit(5, 20),
		joins:   newNetworkLimit(50, 500),
	}
}

// RunHash calls hash, which hashes a password, as soon as few enough others are running. It
// returns an error without calling hash when too many are waiting or ctx ends.
func (l *Limits) RunHash(ctx context.Context, hash func()) error {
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

	hash()
	return nil
}

// AllowLookup reports whether this manager may ask the leader about an unknown token that was
// sent from address.
func (l *Limits) AllowLookup(address string) bool {
	return l.lookups.allow(Network(address), l.now, 1)
}

// AllowJoin reports whether a node at address may try to join now.
func (l *Limits) AllowJoin(address string) bool {
	return l.joins.allow(Network(address), l.now, 1)
}

// JoinSucceeded takes a join out of the count, so that thousands of nodes can join from one address.
func (l *Limits) JoinSucceeded(address string) { l.joins.allow(Network(address), l.now, -1) }

// networkLimit has a token bucket for each network. When there are too many, it forgets only the
// least recently used one, so that requests from many networks don't reset the limit of a busy one.
type networkLimit struct {
	perSecond rate.Limit
	burst     int

	mu      sync.Mutex
	buckets *simplelru.LRU[string, *rate.Limiter]
}

func newNetworkLimit(perSecond rate.Limit, burst int) *networkLimit {
	buckets, err := simplelru.NewLRU[string, *rate.Limiter](maxNetworks, nil)
	if err != nil {
		panic(err) // impossible: the size is positive
	}

	return &networkLimit{
		perSecond: perSecond,
		burst:     burst,
		buckets:   buckets,
	}
}

// allow takes n tokens from the bucket of a network, and reports whether it had them.
func (l *networkLimit) allow(network string, now func() time.Time, n int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()

	bucket, ok := l.buckets.Get(network)
	if !ok {
		bucket = rate.NewLimiter(l.perSecond, l.burst)
		l.buckets.Add(network, bucket)
	}

	return bucket.AllowN(now(), n)
}
