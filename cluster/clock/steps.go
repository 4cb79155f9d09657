package clock

import (
	"sync"
	"time"

	"bcm/fsm/table"
)

// minStep is the least skipped time that gets an entry in the log. Less waits for the next step.
const minStep = time.Minute

// Steps measures by how much a manager's clock has advanced beyond the time that the manager has
// seen pass, since the last entry of the log. It is safe for concurrent use.
type Steps struct {
	mu        sync.Mutex
	logTime   table.Time    // the cluster's time at the last call of Follow
	last      table.Time    // the last reading of the manager's clock, or logTime
	lastAt    time.Time     // when that was, for its monotonic reading
	pending   time.Duration // skipped time that the state doesn't have yet
	recording bool          // an entry with pending time is on its way
}

// Follow measures from the cluster's time, if that has changed. A manager calls it until it leads.
func (s *Steps) Follow(logTime table.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if logTime != s.logTime {
		s.logTime, s.last = logTime, logTime
		s.lastAt, s.pending = time.Now(), 0
	}
}

// Measure takes a reading of the leader's clock, and returns the skipped time that the state
// doesn't have yet. A clock that catches up with the cluster's time skips nothing.
func (s *Steps) Measure(clock func() time.Time, logTime table.Time) (now table.Time, pending time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()

	now = table.At(clock())
	at := time.Now()
	if s.last != 0 {
		s.pending = max(0, s.pending+now.Sub(max(s.last.Add(at.Sub(s.lastAt)), logTime)))
	}

	s.last, s.lastAt = now, at
	return now, s.pending
}

// Take returns the skipped time that needs an entry now, or zero. The caller must call done with
// the result of that entry.
func (s *Steps) Take() (step time.Duration, done func(recorded bool)) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.recording || s.pending < minStep {
		return 0, func(bool) {}
	}

	s.recording, step = true, s.pending
	return step, func(recorded bool) {
		s.mu.Lock()
		defer s.mu.Unlock()

		s.recording = false
		if recorded {
			s.pending = max(0, s.pending-step)
		}
	}
}

// Due reports whether [Steps.Take] would return skipped time.
func (s *Steps) Due() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.recording && s.pending >= minStep
}
