package logdedup

import (
	"sync"
	"time"
)

// freshAfter is the time without a message after which it counts as new again.
const freshAfter = time.Minute

// Repeats limits recurring log messages: each is written when it first occurs, and then once per
// period.
type Repeats struct {
	period time.Duration
	mu     sync.Mutex
	said   map[string]*repetition
}

type repetition struct {
	written, last time.Time
	omitted       int // occurrences since then
}

// NewRepeats returns a Repeats for a period.
func NewRepeats(period time.Duration) *Repeats {
	return &Repeats{period: period, said: make(map[string]*repetition)}
}

// Due reports whether a message should be written now, and how often it was omitted since the
// last time.
func (r *Repeats) Due(message string, now time.Time) (omitted int, due bool) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for other, was := range r.said {
		if now.Sub(was.last) >= freshAfter {
			delete(r.said, other)
		}
	}

	was, known := r.said[message]
	if !known {
		r.said[message] = &repetition{written: now, last: now}
		return 0, true
	}

	was.last = now
	if now.Sub(was.written) < r.period {
		was.omitted++
		return 0, false
	}

	omitted, was.omitted, was.written = was.omitted, 0, now
	return omitted, true
}
