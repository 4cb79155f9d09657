package proxy

import (
	"context"
	"slices"
	"sync"
)

// maxPending bounds the connections that have not yet sent a server name.
const maxPending = 512

// pending holds the connections that have not yet sent a server name. It always accepts a new
// connection. If there are too many, it drops the oldest one of the network that has the most:
// silent connections can't keep others out, while a client that sends its handshake at once has
// left before it could be dropped.
type pending struct {
	places int

	mu     sync.Mutex
	all    []*waiting     // oldest first
	number map[string]int // by network
}

// waiting is one pending connection.
type waiting struct {
	network string
	drop    context.CancelFunc
}

func newPending(places int) *pending { return &pending{places: places, number: make(map[string]int)} }

// enter adds a connection. The returned context ends when the connection is dropped or leaves.
func (p *pending) enter(ctx context.Context, network string) (staying context.Context, leave func()) {
	ctx, drop := context.WithCancel(ctx)
	c := &waiting{network, drop}
	p.mu.Lock()
	defer p.mu.Unlock()

	p.all = append(p.all, c)
	p.number[network]++
	if len(p.all) > p.places {
		p.remove(p.oldest())
	}

	return ctx, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.remove(c)
	}
}

// oldest returns the oldest connection of the network that has the most.
func (p *pending) oldest() (c *waiting) {
	for _, other := range p.all {
		if c == nil || p.number[other.network] > p.number[c.network] {
			c = other
		}
	}

	return c
}

func (p *pending) remove(c *waiting) {
	at := slices.Index(p.all, c)
	if at < 0 {
		return // it was dropped before
	}

	p.all = slices.Delete(p.all, at, at+1)
	if p.number[c.network]--; p.number[c.network] == 0 {
		delete(p.number, c.network)
	}

	c.drop()
}
