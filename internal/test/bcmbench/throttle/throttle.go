package throttle

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

const (
	packetSize = 64 << 10
	maxQueued  = 256                   // packets of one connection
	lead       = 20 * time.Millisecond // by which packets are read early, so that a late goroutine leaves no gap
)

// Throttle relays connections. All of them share one rate in each direction.
type Throttle struct {
	Address string
	In, Out Lane // to and from the server
}

// Lane is one direction of a throttle.
type Lane struct {
	Bytes atomic.Int64 // so far

	mu     sync.Mutex
	rate   float64
	delay  time.Duration
	freeAt time.Time
}

// Start returns a throttle without limits, which runs until ctx ends.
func Start(ctx context.Context, server string) (*Throttle, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}

	context.AfterFunc(ctx, func() { _ = listener.Close() })
	l := &Throttle{Address: listener.Addr().String()}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go l.relay(ctx, client, server)
		}
	}()
	return l, nil
}

// Limit sets the bytes per second, 0 for any number, and the time of a round trip.
func (l *Throttle) Limit(rate float64, roundTrip time.Duration) {
	for _, lane := range []*Lane{&l.In, &l.Out} {
		lane.mu.Lock()
		lane.rate, lane.delay = rate, roundTrip/2
		lane.mu.Unlock()
	}
}

func (l *Throttle) relay(ctx context.Context, client net.Conn, address string) {
	server, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		_ = client.Close()
		return
	}

	go l.In.carry(server, client)
	l.Out.carry(client, server)
}

type packet struct {
	data    [packetSize]byte
	length  int
	arrival time.Time
}

var packets = sync.Pool{New: func() any { return new(packet) }}

func (l *Lane) carry(to, from net.Conn) {
	queue := make(chan *packet, maxQueued)
	defer close(queue)

	go func() {
		defer to.Close()
		for p := range queue {
			time.Sleep(time.Until(p.arrival))
			if _, err := to.Write(p.data[:p.length]); err != nil {
				_ = from.Close()
			}
			packets.Put(p)
		}
	}()

	for {
		p := packets.Get().(*packet)
		if p.length, _ = from.Read(p.data[:]); p.length == 0 {
			return
		}

		sent := l.schedule(p)
		queue <- p
		time.Sleep(time.Until(sent) - lead)
	}
}

// schedule sets the arrival of a packet, and returns when it has left.
func (l *Lane) schedule(p *packet) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.Bytes.Add(int64(p.length))
	if now := time.Now(); l.freeAt.Before(now) {
		l.freeAt = now
	}
	if l.rate > 0 {
		l.freeAt = l.freeAt.Add(time.Duration(float64(p.length) / l.rate * float64(time.Second)))
	}

	p.arrival = l.freeAt.Add(l.delay)
	return l.freeAt
}
