package readindex

import (
	"sync"
	"time"
)

// verifyGrace limits how long Close waits.
const verifyGrace = 2 * time.Second

// Verifications counts the calls of raft's VerifyLeader that are in progress.
type Verifications struct {
	// mu guards count and closed. Once closed is set, count only falls, so either Close or the last
	// End closes idle, never both.
	mu     sync.Mutex
	count  int
	closed bool
	idle   chan struct{} // closed when no calls are left after Close
}

// NewVerifications returns a counter without calls.
func NewVerifications() *Verifications { return &Verifications{idle: make(chan struct{})} }

// Begin counts a call, which must end with [Verifications.End]. After [Verifications.Close] it
// returns false, and the call must not be made.
func (v *Verifications) Begin() bool {
	v.mu.Lock()
	defer v.mu.Unlock()

	if v.closed {
		return false
	}

	v.count++
	return true
}

// End records that a call was answered.
func (v *Verifications) End() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.count--

	if v.closed && v.count == 0 {
		close(v.idle)
	}
}

// Close prevents new calls and waits a while for those in progress. They are answered at
// once, unless raft itself has stopped.
func (v *Verifications) Close() {
	v.mu.Lock()
	v.closed = true
	if v.count == 0 {
		close(v.idle)
	}

	v.mu.Unlock()

	grace := time.NewTimer(verifyGrace)
	defer grace.Stop()

	select {
	case <-v.idle:
	case <-grace.C:
	}
}
