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

// Gate admits one kind of handshakes. Addresses take turns, so one can use all capacity, but can't keep
// others out. The zero value is ready for use.
type Gate struct {
	mu      sync.Mutex
	running int
	queued  int
	queues  []*queue // the next one first

	turnTime   time.Duration // moving average
	bookedTo   time.Time     // until when those who were turned away will keep the gate busy
	turnedAway uint64
}

// queue has the waiting handshakes of an address. Closing a channel begins a turn.
type queue struct {
	address string
	waiting []chan struct{}
}

// Admit waits for the turn of a handshake, or turns it away. Call it in [tls.Config.GetConfigForClient].
func (g *Gate) Admit(hello *tls.ClientHelloInfo) error {
	address, _, _ := net.SplitHostPort(hello.Conn.RemoteAddr().String())
	if !g.await(hello.Context(), address) {
		return g.TurnAway(hello.Conn)
	}

	begin := time.Now()
	if g.hasQueue() {
		Yield()
	}

	turn, cancel := context.WithTimeout(hello.Context(), maxTurn) // the context ends with the handshake
	context.AfterFunc(turn, func() {
		cancel()
		g.endTurn(min(time.Since(begin), maxTurn))
	})

	return nil
}

// TurnAway sends a notice, closes the connection, and returns a [*BusyError].
func (g *Gate) TurnAway(conn net.Conn) error {
	busy := &BusyError{g.book()}
	_, _ = conn.Write(busy.notice()) // without it, the client chooses its own pause
	conn.Close()

	return busy
}

func (g *Gate) hasQueue() bool {
	g.mu.Lock()
	defer g.mu.Unlock()

	return g.queued > 0
}

// TurnedAway returns the number of notices, and when the last of their receivers should return.
func (g *Gate) TurnedAway() (count uint64, until time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()

	return g.turnedAway, g.bookedTo
}

func maxTurns() int { return turnsPerCore * runtime.GOMAXPROCS(0) }

// await reports whether a turn has begun.
func (g *Gate) await(ctx context.Context, address string) bool {
	turn := make(chan struct{})
	q := g.enqueue(address, turn)
	if q == nil {
		return false
	}

	select {
	case <-turn:
		return true
	case <-ctx.Done():
	case <-time.After(maxQueueTime):
	}

	g.mu.Lock()
	defer g.mu.Unlock()

	at := slices.Index(q.waiting, turn)
	if at >= 0 {
		g.remove(q, at)
	}

	return at < 0
}

// enqueue returns nil if there is no room.
func (g *Gate) enqueue(address string, turn chan struct{}) *queue {
	g.mu.Lock()
	defer g.mu.Unlock()

	at := slices.IndexFunc(g.queues, func(q *queue) bool { return q.address == address })
	switch {
	case g.queued >= maxQueued, at >= 0 && len(g.queues[at].waiting) >= maxQueuedPerIP:
		return nil
	case at < 0:
		at, g.queues = len(g.queues), append(g.queues, &queue{address: address})
	}

	q := g.queues[at]
	q.waiting = append(q.waiting, turn)
	g.queued++
	g.beginTurns()

	return q
}

func (g *Gate) remove(q *queue, at int) {
	g.queued--
	if q.waiting = slices.Delete(q.waiting, at, at+1); len(q.waiting) == 0 {
		g.queues = slices.DeleteFunc(g.queues, func(other *queue) bool { return other == q })
	}
}

func (g *Gate) beginTurns() {
	for ; g.queued > 0 && g.running < maxTurns(); g.running++ {
		q := g.queues[0]
		g.queues = append(g.queues[1:], q)
		close(q.waiting[0])
		g.remove(q, 0)
	}
}

func (g *Gate) endTurn(took time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.turnTime += (took - g.turnTime) / 32
	g.running--
	g.beginTurns()
}

// book returns the time until a turn that no other client was promised.
func (g *Gate) book() time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()

	// The first turns of a crowd say little.
	// Too short an estimate costs notices, and too long a one leaves the gate idle.
	turn := min(max(g.turnTime, maxTurn/16), maxTurn/4)
	wait := min(max(time.Until(g.bookedTo), noticeUnit)+turn/time.Duration(maxTurns()), maxWait)
	g.bookedTo = time.Now().Add(wait)
	g.turnedAway++

	return wait
}
