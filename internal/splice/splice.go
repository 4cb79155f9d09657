package splice

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"time"
)

const (
	bufferSize = 64 << 10
	writeGrace = time.Second // a write that takes longer waits for a slow reader; after a reset it fails at once
)

var buffers = sync.Pool{New: func() any { return new([bufferSize]byte) }}

// End is one of the two connections of [Join].
type End struct {
	Conn   net.Conn
	OnRead func(bytes int) // may be nil

	writing chan struct{} // has an element during a write, until its error is handled
}

// Join copies data in both directions until both have ended, and closes the connections. It resets them if
// one fails, if ctx ends, or if the process is killed. Close must abort a connection that is not TCP.
func Join(ctx context.Context, a, b End) {
	ctx, abort := context.WithCancel(ctx)
	defer abort()

	for _, end := range []*End{&a, &b} {
		end.writing = make(chan struct{}, 1)
		ResetOnClose(end.Conn)
	}

	closeBoth := sync.OnceFunc(func() {
		a.Conn.Close()
		b.Conn.Close()
	})
	defer closeBoth()

	context.AfterFunc(ctx, closeBoth)

	var back sync.WaitGroup
	back.Go(func() { b.copyTo(ctx, a, abort) })
	a.copyTo(ctx, b, abort)
	back.Wait()

	if ctx.Err() == nil { // the system must still deliver the data in its buffers
		setLinger(a.Conn, -1)
		setLinger(b.Conn, -1)
	}
}

func (e End) copyTo(ctx context.Context, to End, abort func()) {
	buffer, _ := buffers.Get().(*[bufferSize]byte) // the pool has no other type
	defer buffers.Put(buffer)

	var err error
	for err == nil && ctx.Err() == nil {
		var n int
		if n, err = e.Conn.Read(buffer[:]); n == 0 {
			continue
		}
		if e.OnRead != nil {
			e.OnRead(n)
		}

		to.write(buffer[:n], abort)
	}

	if err != io.EOF { //nolint:errorlint // a wrapped EOF is the end of a tunnel, not of the data
		abort()
		return
	}

	e.awaitWrite()
	if ctx.Err() == nil && CloseWrite(to.Conn) != nil {
		abort()
	}
}

func (e End) write(data []byte, abort func()) {
	e.writing <- struct{}{}
	if _, err := e.Conn.Write(data); err != nil {
		abort()
	}
	<-e.writing
}

// awaitWrite waits for the result of a write in progress. Linux reports a reset only once: if the write gets
// the error, the read gets a regular end.
func (e End) awaitWrite() {
	select {
	case e.writing <- struct{}{}:
		<-e.writing
	case <-time.After(writeGrace):
	}
}

// CloseWrite ends the sending direction of a connection.
func CloseWrite(conn net.Conn) error {
	if half, ok := find[interface{ CloseWrite() error }](conn); ok {
		return half.CloseWrite()
	}

	return errors.ErrUnsupported
}

// ResetOnClose makes a TCP connection end with a reset, also if the system closes it for a killed process.
func ResetOnClose(conn net.Conn) { setLinger(conn, 0) }

func setLinger(conn net.Conn, seconds int) {
	if tcp, ok := find[*net.TCPConn](conn); ok {
		_ = tcp.SetLinger(seconds) // fails only if the connection has ended
	}
}

// find returns conn, or the first connection inside it, that is a T. Wrappers need the method NetConn.
func find[T any](conn net.Conn) (T, bool) {
	for {
		found, ok := conn.(T)
		wrapper, wraps := conn.(interface{ NetConn() net.Conn })
		if ok || !wraps {
			return found, ok
		}

		conn = wrapper.NetConn()
	}
}
