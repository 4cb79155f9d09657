package slowfs

import (
	"maps"
	"sync"
	"time"
)

// queue limits and counts the operations of one mount, or of all.
type queue struct {
	slots chan struct{} // nil without a limit

	mu       sync.Mutex
	counters Counters
	updated  time.Time // of the times in counters
}

func newQueue(limit int) *queue {
	q := &queue{}
	if limit > 0 {
		q.slots = make(chan struct{}, limit)
	}

	q.reset()
	return q
}

// arrive counts a new operation.
func (q *queue) arrive(kind string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.updateTimes()

	c := &q.counters
	c.Operations++
	c.ByKind[kind]++
	c.InFlight++
	c.MostInFlight = max(c.MostInFlight, c.InFlight)
}

// wait waits until the limit allows another operation.
func (q *queue) wait() {
	if q.slots != nil {
		q.slots <- struct{}{}
	}
}

// leave ends an operation.
func (q *queue) leave() {
	if q.slots != nil {
		<-q.slots
	}

	q.mu.Lock()
	defer q.mu.Unlock()
	q.updateTimes()
	q.counters.InFlight--
}

// updateTimes adds the time since its last call to the counters. The caller holds the lock.
func (q *queue) updateTimes() {
	now := time.Now()
	if c := &q.counters; c.InFlight > 0 {
		c.Busy += now.Sub(q.updated)
		c.Total += now.Sub(q.updated) * time.Duration(c.InFlight)
	}

	q.updated = now
}

func (q *queue) read() Counters {
	q.mu.Lock()
	defer q.mu.Unlock()

	c := q.counters
	c.ByKind = maps.Clone(c.ByKind)
	return c
}

func (q *queue) reset() {
	q.mu.Lock()
	defer q.mu.Unlock()

	q.updated = time.Now()
	q.counters = Counters{ByKind: map[string]int{}, InFlight: q.counters.InFlight}
}
