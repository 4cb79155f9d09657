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
	// trustHelpFor is how long a reduction that has helped shows that the server is at its limit. While
	// other readers raise their limits, the next ones may show nothing.
	trustHelpFor = 30 * time.Second

	// firstSamples is small so that the first latency is that of operations that met no queue.
	firstSamples = 5
	minSamples   = 16
)

// Limiter limits the operations in flight. Waiting operations are served in order.
//
// The limit shrinks while the latency is several times its calm value, and grows otherwise. A server
// also becomes slower when the backup reaches data on slower disks. Fewer operations don't help then,
// so the limiter takes such a reduction back.
type Limiter struct {
	ceiling int

	mu        sync.Mutex
	limit     int
	inFlight  int
	waiting   []chan struct{}
	patient   []chan struct{} // see AcquireWhenIdle
	saturated bool            // an operation had to wait since the last adjustment

	samples   []time.Duration // latencies since the last adjustment
	reducedAt time.Time       // earlier operations met the queue of the higher limit
	calm      time.Duration   // the lowest latency; 0 before the first
	overload  overload        // zero while the server is calm
	helpedAt  time.Time       // when a reduction has last made the server faster
}

// overload is the state from which the limit is being reduced.
type overload struct {
	limit   int
	latency time.Duration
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

// Expect sets the latency that the server had before other readers began. Without it, a reader that joins
// them would take their queue for normal. 0 means unknown.
func (l *Limiter) Expect(calm time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if calm > 0 {
		l.calm = max(calm, minCalmLatency)
	}
}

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

// AcquireWhenIdle is like [Limiter.Acquire], but waits until no other operation is left.
func (l *Limiter) AcquireWhenIdle() {
	turn := make(chan struct{})

	l.mu.Lock()
	l.patient = append(l.patient, turn)
	l.startWaiting()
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

	if l.inFlight == 0 && len(l.patient) > 0 {
		close(l.patient[0])
		l.patient = l.patient[1:]
		l.inFlight++
	}
}

// Observe records the latency of an operation that transfers no file content, and has just ended.
func (l *Limiter) Observe(latency time.Duration) {
	if latency < cacheLatency {
		return
	}

	l.mu.Lock()
	defer l.mu.Unlock()

	if latency > time.Since(l.reducedAt) {
		return
	}

	needed := max(l.limit, minSamples)
	if l.calm == 0 {
		needed = firstSamples
	}

	l.samples = append(l.samples, latency)
	if len(l.samples) < needed {
		return
	}

	// A server answers some requests from memory and others from disks. Unlike the median, a high
	// percentile doesn't jump when their shares change.
	slices.Sort(l.samples)
	l.adjust(max(l.samples[len(l.samples)*9/10], minCalmLatency))
	l.samples = l.samples[:0]
	l.startWaiting()
	l.saturated = len(l.waiting) > 0
}

// adjust changes the limit according to the latest latency.
func (l *Limiter) adjust(latency time.Duration) {
	if l.calm == 0 || latency < l.calm {
		l.calm = latency
	}

	// A shorter queue explains a drop to a part of the latency. A larger one comes from other data.
	before := l.overload.latency
	if latency <= before*3/4 && latency >= before/8 {
		l.helpedAt = time.Now()
	}

	if latency > overloadFactor*l.calm {
		l.backOff(latency)
		return
	}

	l.overload = overload{}
	switch {
	case !l.saturated:
	case latency <= l.calm*3/2:
		l.limit = min(2*l.limit, l.ceiling)
	default:
		l.limit = min(l.limit+l.limit/4, l.ceiling)
	}
}

// backOff halves the limit. After two such steps, it takes them back unless they have made the server
// faster. One step may show nothing, because the other readers of the server need a moment to follow.
func (l *Limiter) backOff(latency time.Duration) {
	before := l.overload
	isFirst := before == overload{}
	isDone := l.limit <= max(before.limit/4, minLimit)

	switch {
	case isFirst:
		l.overload = overload{l.limit, latency}
	case isDone && time.Since(l.helpedAt) > trustHelpFor:
		l.limit, l.calm = before.limit, latency
		l.overload = overload{}
		return
	case isDone && l.limit > minLimit:
		l.overload = overload{l.limit, latency}
	}

	if l.limit > minLimit {
		l.limit, l.reducedAt = max(l.limit/2, minLimit), time.Now()
	}
}
