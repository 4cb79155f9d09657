package logdedup

import (
	"sync"
	"time"
)

// forgetAfter is how long a message must be absent before it counts as new again.
const forgetAfter = time.Minute

// Repeats limits recurring log messages: each is written when it first occurs, and then once per
// period.
type Repeats struct {
	period   time.Duration
	mu       sync.Mutex
	messages map[string]*repetition
}

type repetition struct {
	writtenAt, lastSeenAt time.Time
	omitted               int // occurrences since the message was last written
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
		if now.Sub(entry.lastSeenAt) >= forgetAfter {
			delete(r.messages, other)
		}
	}

	entry, known := r.messages[message]
	if !known {
		r.messages[message] = &repetition{writtenAt: now, lastSeenAt: now}
		return 0, true
	}

	entry.lastSeenAt = now
	if now.Sub(entry.writtenAt) < r.period {
		entry.omitted++
		return 0, false
	}

	omitted = entry.omitted
	entry.omitted = 0
	entry.writtenAt = now

	return omitted, true
}
