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

// windowBytes is the maximum number of bytes in transit in one direction.
const windowBytes = 1 << 20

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
	s.in.readDeadline.set(s.in, t)
	s.out.writeDeadline.set(s.out, t)
	return nil
}

func (s *stream) SetReadDeadline(t time.Time) error {
	s.in.readDeadline.set(s.in, t)
	return nil
}

func (s *stream) SetWriteDeadline(t time.Time) error {
	s.out.writeDeadline.set(s.out, t)
	return nil
}

// direction is one direction of a stream.
type direction struct {
	net      *Net
	from, to string

	mu            sync.Mutex
	cond          *sync.Cond
	chunks        []chunk
	size          int
	idleAt        time.Time // when everything written before has been transferred
	closeErr      error     // error for the reader after the last chunk, and for the writer at once
	readDeadline  deadline
	writeDeadline deadline
}

type chunk struct {
	data      []byte
	arrivesAt time.Time
}

func newDirection(n *Net, from, to string) *direction {
	dir := &direction{net: n, from: from, to: to}
	dir.cond = sync.NewCond(&dir.mu)
	return dir
}

func (dir *direction) wake() {
	dir.mu.Lock()
	defer dir.mu.Unlock()
	dir.cond.Broadcast()
}

// end closes the direction. With atOnce, data in transit is lost.
func (dir *direction) end(why error, atOnce bool) {
	dir.mu.Lock()
	defer dir.mu.Unlock()
	if atOnce {
		dir.chunks, dir.size = nil, 0
		if dir.closeErr == nil || dir.closeErr == io.EOF {
			dir.closeErr = why
		}
	} else if dir.closeErr == nil {
		dir.closeErr = why
	}

	dir.cond.Broadcast()
}

func (dir *direction) read(b []byte) (int, error) {
	dir.mu.Lock()
	defer dir.mu.Unlock()
	for {
		connected := dir.net.connected(dir.from, dir.to)
		switch {
		case dir.readDeadline.expired():
			return 0, os.ErrDeadlineExceeded // unwrapped, since callers expect a net.Error
		case len(dir.chunks) > 0 && connected:
			if wait := time.Until(dir.chunks[0].arrivesAt); wait > 0 {
				dir.mu.Unlock()
				time.Sleep(wait)
				dir.mu.Lock()
				continue
			}

			return dir.consume(b), nil
		case dir.closeErr != nil && len(dir.chunks) == 0 && (connected || dir.closeErr != io.EOF):
			return 0, dir.closeErr
		}

		dir.cond.Wait()
	}
}

func (dir *direction) consume(b []byte) int {
	c := &dir.chunks[0]
	n := copy(b, c.data)
	if c.data = c.data[n:]; len(c.data) == 0 {
		dir.chunks = dir.chunks[1:]
	}

	dir.size -= n
	dir.cond.Broadcast()
	return n
}

func (dir *direction) write(b []byte) (int, error) {
	dir.mu.Lock()
	defer dir.mu.Unlock()
	for {
		switch {
		case dir.closeErr == io.EOF || dir.closeErr == net.ErrClosed:
			return 0, fmt.Errorf("write: %w", syscall.EPIPE)
		case dir.closeErr != nil:
			return 0, dir.closeErr
		case dir.writeDeadline.expired():
			return 0, os.ErrDeadlineExceeded
		case dir.size < windowBytes:
			if now := time.Now(); dir.idleAt.Before(now) {
				dir.idleAt = now
			}

			dir.idleAt = dir.idleAt.Add(dir.net.transferTime(dir.from, dir.to, len(b)))
			dir.chunks = append(dir.chunks, chunk{append([]byte(nil), b...), dir.idleAt.Add(latency)})
			dir.size += len(b)
			dir.cond.Broadcast()

			return len(b), nil
		}

		dir.cond.Wait()
	}
}

// deadline is a read or write deadline. When it passes, it wakes the goroutines that wait on a
// direction. Callers move their deadlines with each message, so the timer is only reset if it
// would fire after the deadline. A timer that fires before the deadline starts again.
type deadline struct {
	at      time.Time
	firesAt time.Time // when the timer expires; zero while it is not running
	timer   *time.Timer
}

// expired reports whether the deadline has passed. The caller must hold the lock.
func (d *deadline) expired() bool { return !d.at.IsZero() && !time.Now().Before(d.at) }

func (d *deadline) set(dir *direction, at time.Time) {
	dir.mu.Lock()
	defer dir.mu.Unlock()

	d.at = at
	d.arm(dir)
	if d.expired() {
		dir.cond.Broadcast()
	}
}

// arm starts the timer if necessary. The caller must hold the lock.
func (d *deadline) arm(dir *direction) {
	armedInTime := !d.firesAt.IsZero() && !d.at.Before(d.firesAt)
	if d.at.IsZero() || d.expired() || armedInTime {
		return
	}

	d.firesAt = d.at
	if d.timer == nil {
		d.timer = time.AfterFunc(time.Until(d.at), func() { d.expire(dir) })
		return
	}

	d.timer.Reset(time.Until(d.at))
}

func (d *deadline) expire(dir *direction) {
	dir.mu.Lock()
	defer dir.mu.Unlock()

	d.firesAt = time.Time{}
	if d.expired() {
		dir.cond.Broadcast()
	}
	if dir.closeErr == nil {
		d.arm(dir)
	}
}
