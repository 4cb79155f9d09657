package proxy

import (
	"context"
	"slices"
	"sync"
)

// maxPending bounds the connections that have not yet sent a server name.
const maxPending = 512

// pendingConns holds the connections that have not yet sent a server name. It always accepts a new
// connection. If there are too many, it drops the oldest one of the network that has the most:
// silent connections can't keep others out, while a client that sends its handshake at once has
// left before it could be dropped.
type pendingConns struct {
	capacity int

	mu     sync.Mutex
	all    []*pendingConn // oldest first
	counts map[string]int // by network
}

// pendingConn is one pending connection.
type pendingConn struct {
	network string
	drop    context.CancelFunc
}

func newPending(capacity int) *pendingConns {
	return &pendingConns{capacity: capacity, counts: make(map[string]int)}
}

// enter adds a connection. The returned context ends when the connection is dropped or leaves.
func (p *pendingConns) enter(ctx context.Context, network string) (connCtx context.Context, leave func()) {
	ctx, drop := context.WithCancel(ctx)
	c := &pendingConn{network, drop}
	p.mu.Lock()
	defer p.mu.Unlock()

	p.all = append(p.all, c)
	p.counts[network]++
	if len(p.all) > p.capacity {
		p.remove(p.nextToDrop())
	}

	return ctx, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.remove(c)
	}
}

// nextToDrop returns the oldest connection of the network that has the most.
func (p *pendingConns) nextToDrop() (c *pendingConn) {
	for _, other := range p.all {
		if c == nil || p.counts[other.network] > p.counts[c.network] {
			c = other
		}
	}

	return c
}

func (p *pendingConns) remove(c *pendingConn) {
	at := slices.Index(p.all, c)
	if at < 0 {
		return // it was dropped before
	}

	p.all = slices.Delete(p.all, at, at+1)
	if p.counts[c.network]--; p.counts[c.network] == 0 {
		delete(p.counts, c.network)
	}

	c.drop()
}
