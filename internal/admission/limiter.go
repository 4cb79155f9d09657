package admission

import (
	"context"
	"crypto/tls"
	"net"
	"runtime"
	"slices"
	"sync"
	"time"
)

const (
	turnsPerCore = 4
	// After maxTurn, a slow handshake goes on beside the next one.
	maxTurn = 250 * time.Millisecond
	// maxQueueTime is half of the time that nodes allow for a handshake.
	maxQueueTime   = time.Second
	maxQueued      = 512
	maxQueuedPerIP = 128
)

// Limiter admits one kind of handshakes. Addresses take turns, so one can use all capacity, but can't keep
// others out. The zero value is ready for use.
type Limiter struct {
	mu      sync.Mutex
	running int
	queued  int
	queues  []*queue // the next one first

	turnTime   time.Duration // moving average
	bookedTo   time.Time     // until when those who were turned away will keep the limiter busy
	turnedAway uint64
}

// queue has the waiting handshakes of an address. Closing a channel begins a turn.
type queue struct {
	address string
	waiting []chan struct{}
}

// Admit waits for the turn of a handshake, or turns it away. Call it in [tls.Config.GetConfigForClient].
func (l *Limiter) Admit(hello *tls.ClientHelloInfo) error {
	address, _, _ := net.SplitHostPort(hello.Conn.RemoteAddr().String())
	if !l.await(hello.Context(), address) {
		return l.TurnAway(hello.Conn)
	}

	begin := time.Now()
	if l.hasQueue() {
		Yield()
	}

	turn, cancel := context.WithTimeout(hello.Context(), maxTurn) // the context ends with the handshake
	context.AfterFunc(turn, func() {
		cancel()
		l.endTurn(min(time.Since(begin), maxTurn))
	})

	return nil
}

// TurnAway sends a notice, closes the connection, and returns a [*BusyError].
func (l *Limiter) TurnAway(conn net.Conn) error {
	busy := &BusyError{l.book()}
	_, _ = conn.Write(busy.notice()) // without it, the client chooses its own pause
	conn.Close()

	return busy
}

func (l *Limiter) hasQueue() bool {
	l.mu.Lock()
	defer l.mu.Unlock()

	return l.queued > 0
}

// TurnedAway returns the number of notices, and when the last of their receivers should return.
func (l *Limiter) TurnedAway() (count uint64, until time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()

	return l.turnedAway, l.bookedTo
}

func maxTurns() int { return turnsPerCore * runtime.GOMAXPROCS(0) }

// await reports whether a turn has begun.
func (l *Limiter) await(ctx context.Context, address string) bool {
	turn := make(chan struct{})
	q := l.enqueue(address, turn)
	if q == nil {
		return false
	}

	select {
	case <-turn:
		return true
	case <-ctx.Done():
	case <-time.After(maxQueueTime):
	}

	l.mu.Lock()
	defer l.mu.Unlock()

	at := slices.Index(q.waiting, turn)
	if at >= 0 {
		l.remove(q, at)
	}

	return at < 0
}

// enqueue returns nil if there is no room.
func (l *Limiter) enqueue(address string, turn chan struct{}) *queue {
	l.mu.Lock()
	defer l.mu.Unlock()

	at := slices.IndexFunc(l.queues, func(q *queue) bool { return q.address == address })
	switch {
	case l.queued >= maxQueued, at >= 0 && len(l.queues[at].waiting) >= maxQueuedPerIP:
		return nil
	case at < 0:
		at, l.queues = len(l.queues), append(l.queues, &queue{address: address})
	}

	q := l.queues[at]
	q.waiting = append(q.waiting, turn)
	l.queued++
	l.beginTurns()

	return q
}

func (l *Limiter) remove(q *queue, at int) {
	l.queued--
	if q.waiting = slices.Delete(q.waiting, at, at+1); len(q.waiting) == 0 {
		l.queues = slices.DeleteFunc(l.queues, func(other *queue) bool { return other == q })
	}
}

func (l *Limiter) beginTurns() {
	for ; l.queued > 0 && l.running < maxTurns(); l.running++ {
		q := l.queues[0]
		l.queues = append(l.queues[1:], q)
		close(q.waiting[0])
		l.remove(q, 0)
	}
}

func (l *Limiter) endTurn(took time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.turnTime += (took - l.turnTime) / 32
	l.running--
	l.beginTurns()
}

// book returns the time until a turn that no other client was promised.
func (l *Limiter) book() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()

	// The first turns of a crowd say little.
	// Too short an estimate costs notices, and too long a one leaves the limiter idle.
	turn := min(max(l.turnTime, maxTurn/16), maxTurn/4)
	wait := min(max(time.Until(l.bookedTo), noticeUnit)+turn/time.Duration(maxTurns()), maxWait)
	l.bookedTo = time.Now().Add(wait)
	l.turnedAway++

	return wait
}
