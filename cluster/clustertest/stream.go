package clustertest

import (
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// window is the maximum number of bytes in transit in one direction.
const window = 1 << 20

// stream is one end of a connection.
type stream struct {
	net           *Net
	local, remote string // hosts
	from, to      net.Addr
	in, out       *direction
}

func newPair(n *Net, from, to *net.TCPAddr) (near, far *stream) {
	forward := newDirection(n, from.IP.String(), to.IP.String())
	back := newDirection(n, to.IP.String(), from.IP.String())
	near = &stream{
		net:    n,
		local:  from.IP.String(),
		remote: to.IP.String(),
		from:   from,
		to:     to,
		in:     back,
		out:    forward,
	}

	far = &stream{
		net:    n,
		local:  to.IP.String(),
		remote: from.IP.String(),
		from:   to,
		to:     from,
		in:     forward,
		out:    back,
	}

	return near, far
}

func (s *stream) Read(b []byte) (int, error)  { return s.in.read(b) }
func (s *stream) Write(b []byte) (int, error) { return s.out.write(b) }

// Close closes the stream. Data that was written before still arrives.
func (s *stream) Close() error {
	s.in.end(net.ErrClosed, true)
	s.out.end(io.EOF, false)
	s.net.forget(s)
	return nil
}

// reset closes both directions at once, like a TCP reset.
func (s *stream) reset() {
	s.in.end(syscall.ECONNRESET, true)
	s.out.end(syscall.ECONNRESET, true)
	s.net.forget(s)
}

func (n *Net) forget(s *stream) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.streams, s)
}

func (s *stream) LocalAddr() net.Addr  { return s.from }
func (s *stream) RemoteAddr() net.Addr { return s.to }

func (s *stream) SetDeadline(t time.Time) error {
	s.in.readBy.set(s.in, t)
	s.out.writeBy.set(s.out, t)
	return nil
}

func (s *stream) SetReadDeadline(t time.Time) error {
	s.in.readBy.set(s.in, t)
	return nil
}

func (s *stream) SetWriteDeadline(t time.Time) error {
	s.out.writeBy.set(s.out, t)
	return nil
}

// direction is one direction of a stream.
type direction struct {
	net      *Net
	from, to string

	mu      sync.Mutex
	cond    *sync.Cond
	chunks  []chunk
	size    int
	idleAt  time.Time // when everything written before has been transferred
	ended   error     // error for the reader after the last chunk, and for the writer at once
	readBy  deadline
	writeBy deadline
}

type chunk struct {
	data  []byte
	ready time.Time
}

func newDirection(n *Net, from, to string) *direction {
	l := &direction{net: n, from: from, to: to}
	l.cond = sync.NewCond(&l.mu)
	return l
}

func (l *direction) wake() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cond.Broadcast()
}

// end closes the direction. With atOnce, data in transit is lost.
func (l *direction) end(why error, atOnce bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if atOnce {
		l.chunks, l.size = nil, 0
		if l.ended == nil || l.ended == io.EOF {
			l.ended = why
		}
	} else if l.ended == nil {
		l.ended = why
	}

	l.cond.Broadcast()
}

func (l *direction) read(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for {
		linked := l.net.linked(l.from, l.to)
		switch {
		case l.readBy.expired():
			return 0, os.ErrDeadlineExceeded // unwrapped, since callers expect a net.Error
		case len(l.chunks) > 0 && linked:
			if wait := time.Until(l.chunks[0].ready); wait > 0 {
				l.mu.Unlock()
				time.Sleep(wait)
				l.mu.Lock()
				continue
			}

			return l.consume(b), nil
		case l.ended != nil && len(l.chunks) == 0 && (linked || l.ended != io.EOF):
			return 0, l.ended
		}

		l.cond.Wait()
	}
}

func (l *direction) consume(b []byte) int {
	c := &l.chunks[0]
	n := copy(b, c.data)
	if c.data = c.data[n:]; len(c.data) == 0 {
		l.chunks = l.chunks[1:]
	}

	l.size -= n
	l.cond.Broadcast()
	return n
}

func (l *direction) write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for {
		switch {
		case l.ended == io.EOF || l.ended == net.ErrClosed:
			return 0, fmt.Errorf("write: %w", syscall.EPIPE)
		case l.ended != nil:
			return 0, l.ended
		case l.writeBy.expired():
			return 0, os.ErrDeadlineExceeded
		case l.size < window:
			if now := time.Now(); l.idleAt.Before(now) {
				l.idleAt = now
			}

			l.idleAt = l.idleAt.Add(l.net.transferTime(l.from, l.to, len(b)))
			l.chunks = append(l.chunks, chunk{append([]byte(nil), b...), l.idleAt.Add(latency)})
			l.size += len(b)
			l.cond.Broadcast()

			return len(b), nil
		}

		l.cond.Wait()
	}
}

// deadline wakes goroutines that wait on a direction when it passes. Callers move their
// deadlines with each message. So a running timer is only replaced if it is too late, and is
// set again when it expires early.
type deadline struct {
	at    time.Time
	alarm time.Time // when the timer expires; zero while it is not running
	timer *time.Timer
}

// expired reports whether the deadline has passed. The caller must hold the lock.
func (d *deadline) expired() bool { return !d.at.IsZero() && !time.Now().Before(d.at) }

func (d *deadline) set(l *direction, at time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()

	d.at = at
	d.arm(l)
	if d.expired() {
		l.cond.Broadcast()
	}
}

// arm starts the timer if necessary. The caller must hold the lock.
func (d *deadline) arm(l *direction) {
	armedInTime := !d.alarm.IsZero() && !d.at.Before(d.alarm)
	if d.at.IsZero() || d.expired() || armedInTime {
		return
	}

	d.alarm = d.at
	if d.timer == nil {
		d.timer = time.AfterFunc(time.Until(d.at), func() { d.expire(l) })
		return
	}

	d.timer.Reset(time.Until(d.at))
}

func (d *deadline) expire(l *direction) {
	l.mu.Lock()
	defer l.mu.Unlock()

	d.alarm = time.Time{}
	if d.expired() {
		l.cond.Broadcast()
	}
	if l.ended == nil {
		d.arm(l)
	}
}
