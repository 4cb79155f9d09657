package inflight

import (
	"slices"
	"sync"
	"time"
)

// Numbers of operations in flight.
const (
	minLimit       = 4 // even on an overloaded server
	initialLimit   = 32
	defaultCeiling = 64
	maxCeiling     = 256 // each operation blocks a thread
)

const (
	// cacheLatency is the latency below which an answer counts as coming from the client's cache.
	// Such answers say nothing about the server.
	cacheLatency = 100 * time.Microsecond
	// minCalmLatency keeps the jitter of a very fast server from looking like overload.
	minCalmLatency = 2 * time.Millisecond
	// overloadFactor is how many times its calm latency a server may take before the limit shrinks.
	overloadFactor = 4
	// rebaseAfter is how long a server may be slow at the lowest limit before that latency counts as
	// calm. Then the cause is elsewhere: for example, the backup has reached data on slower disks.
	rebaseAfter = 30 * time.Second

	// firstSamples is small so that the first median is that of operations that met no queue.
	firstSamples = 5
	minSamples   = 16
)

// Limiter limits the operations in flight. The limit shrinks while their latency is several times
// its calm value, and grows otherwise. Waiting operations are served in order.
type Limiter struct {
	ceiling int

	mu        sync.Mutex
	limit     int
	inFlight  int
	waiting   []chan struct{}
	saturated bool // an operation had to wait since the last adjustment

	samples   []time.Duration // latencies since the last adjustment
	calm      time.Duration   // the lowest median; 0 before the first
	slowSince time.Time       // start of an overload at the lowest limit
}

// NewLimiter returns a limiter that never allows more than ceiling operations; 0 means a default.
func NewLimiter(ceiling int) *Limiter {
	if ceiling <= 0 {
		ceiling = defaultCeiling
	}

	return &Limiter{ceiling: min(ceiling, maxCeiling), limit: min(ceiling, initialLimit)}
}

// Ceiling returns the highest possible limit.
func (l *Limiter) Ceiling() int { return l.ceiling }

// Acquire waits until another operation may start. A caller must not hold two at once.
func (l *Limiter) Acquire() {
	l.mu.Lock()
	if l.inFlight < l.limit {
		l.inFlight++
		l.mu.Unlock()
		return
	}

	turn := make(chan struct{})
	l.waiting = append(l.waiting, turn)
	l.saturated = true
	l.mu.Unlock()

	<-turn
}

// Release ends an operation.
func (l *Limiter) Release() {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.inFlight--
	l.startWaiting()
}

// startWaiting starts as many waiting operations as the limit allows.
func (l *Limiter) startWaiting() {
	for l.inFlight < l.limit && len(l.waiting) > 0 {
		close(l.waiting[0])
		l.waiting = l.waiting[1:]
		l.inFlight++
	}
}

// Observe records the latency of an operation that transfers no file content.
func (l *Limiter) Observe(latency time.Duration) {
	if latency < cacheLatency {
		return
	}

	l.mu.Lock()
	defer l.mu.Unlock()

	needed := max(l.limit, minSamples)
	if l.calm == 0 {
		needed = firstSamples
	}

	l.samples = append(l.samples, latency)
	if len(l.samples) < needed {
		return
	}

	slices.Sort(l.samples)
	l.adjust(max(l.samples[len(l.samples)/2], minCalmLatency))
	l.samples = l.samples[:0]
	l.startWaiting()
	l.saturated = len(l.waiting) > 0
}

// adjust changes the limit according to the median of the latest latencies.
func (l *Limiter) adjust(median time.Duration) {
	if l.calm == 0 {
		l.calm = median
		return
	}

	l.calm = min(l.calm, median)

	switch {
	case median <= overloadFactor*l.calm:
		l.slowSince = time.Time{}
		if l.saturated {
			l.limit = min(l.limit+l.limit/4, l.ceiling)
		}
	case l.limit > minLimit:
		l.limit = max(l.limit*2/3, minLimit)
	case l.slowSince.IsZero():
		l.slowSince = time.Now()
	case time.Since(l.slowSince) >= rebaseAfter:
		l.calm = median
	}
}
