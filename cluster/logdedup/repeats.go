package logdedup

import (
	"sync"
	"time"
)

// forgetAfter is the time without a message after which it counts as new again.
const forgetAfter = time.Minute

// Repeats limits recurring log messages: each is written when it first occurs, and then once per
// period.
type Repeats struct {
	period   time.Duration
	mu       sync.Mutex
	messages map[string]*repetition
}

type repetition struct {
	written, last time.Time
	omitted       int // occurrences since it was written
}

// NewRepeats returns a Repeats for a period.
func NewRepeats(period time.Duration) *Repeats {
	return &Repeats{period: period, messages: make(map[string]*repetition)}
}

// Due reports whether a message should be written now, and how often it was omitted since the
// last time.
func (r *Repeats) Due(message string, now time.Time) (omitted int, due bool) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for other, entry := range r.messages {
		if now.Sub(entry.last) >= forgetAfter {
			delete(r.messages, other)
		}
	}

	entry, known := r.messages[message]
	if !known {
		r.messages[message] = &repetition{written: now, last: now}
		return 0, true
	}

	entry.last = now
	if now.Sub(entry.written) < r.period {
		entry.omitted++
		return 0, false
	}

	omitted = entry.omitted
	entry.omitted = 0
	entry.written = now

	return omitted, true
}
