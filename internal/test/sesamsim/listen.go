package sesamsim

import (
	"context"
	"crypto/tls"
	"errors"
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
	"syscall"
	"time"
)

// Free ports are chosen below the range for outgoing connections. Otherwise
// such a connection could take the port while the server is down.
const (
	minFreePort = 10240
	maxFreePort = 32767
)

// Listen opens a port. For port 0, it uses lastPort, the port of the last start, so
// that clients find the server again. If lastPort is empty, it chooses a free port.
func Listen(address, lastPort string) (l net.Listener, err error) {
	listen := func(addr string) (net.Listener, error) {
		return new(net.ListenConfig).Listen(context.Background(), "tcp", addr)
	}
	host, port, err := net.SplitHostPort(address)
	if err != nil || port != "0" {
		return listen(address)
	}
	if lastPort != "" {
		return listen(net.JoinHostPort(host, lastPort))
	}

	for range 100 {
		l, err = listen(net.JoinHostPort(host, strconv.Itoa(minFreePort+rand.IntN(maxFreePort-minFreePort+1))))
		if !errors.Is(err, syscall.EADDRINUSE) {
			break
		}
	}

	return l, err
}

// firstByteTimeout is how long a client may take to send its first byte.
const firstByteTimeout = 10 * time.Second

// tlsHandshake is the first byte of every TLS connection.
const tlsHandshake = 0x16

// Splitter splits the connections of one listener into TLS and plain http, by their first byte.
type Splitter struct {
	listener  net.Listener
	config    *tls.Config
	httpsOnly bool

	plain, secure chan net.Conn
	done          chan struct{}
	closeOnce     sync.Once
	mu            sync.Mutex
	waiting       map[net.Conn]bool // connections that have sent nothing yet
	detecting     sync.WaitGroup
}

// Split returns a splitter for the connections of a listener. Call Run next.
func Split(from net.Listener, config *tls.Config, httpsOnly bool) *Splitter {
	return &Splitter{
		listener:  from,
		config:    config,
		httpsOnly: httpsOnly,
		plain:     make(chan net.Conn),
		secure:    make(chan net.Conn),
		done:      make(chan struct{}),
		waiting:   map[net.Conn]bool{},
	}
}

// Run accepts connections until the listener is closed.
func (f *Splitter) Run() error {
	for {
		c, err := f.listener.Accept()
		var temporary interface{ Temporary() bool }
		switch {
		case err == nil:
			// out of file descriptors; retry until others are closed
		case errors.As(err, &temporary) && temporary.Temporary():
			time.Sleep(10 * time.Millisecond)
			continue
		default:
			f.Close()
			return err
		}

		f.detecting.Add(1)
		go func() {
			defer f.detecting.Done()
			f.detect(c)
		}()
	}
}

func (f *Splitter) detect(c net.Conn) {
	if !f.track(c) {
		c.Close()
		return
	}

	first := make([]byte, 1)
	deadline := c.SetReadDeadline(time.Now().Add(firstByteTimeout))
	n, err := c.Read(first)
	f.untrack(c)

	if n == 0 || errors.Join(err, deadline, c.SetReadDeadline(time.Time{})) != nil {
		c.Close()
		return
	}

	var conn net.Conn = &peekedConn{Conn: c, first: first}
	to := f.plain
	if first[0] == tlsHandshake {
		conn, to = tls.Server(conn, f.config), f.secure
	} else if f.httpsOnly {
		c.Close()
		return
	}

	select {
	case to <- conn:
	case <-f.done:
		c.Close()
	}
}

func (f *Splitter) track(c net.Conn) bool {
	f.mu.Lock()
	defer f.mu.Unlock()

	select {
	case <-f.done:
		return false
	default:
	}

	f.waiting[c] = true
	return true
}

func (f *Splitter) untrack(c net.Conn) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.waiting, c)
}

// Addr returns the address of the port.
func (f *Splitter) Addr() net.Addr { return f.listener.Addr() }

// Plain returns a listener for the connections without TLS.
func (f *Splitter) Plain() net.Listener { return splitListener{f, f.plain} }

// Secure returns a listener for the connections with TLS.
func (f *Splitter) Secure() net.Listener { return splitListener{f, f.secure} }

// Wait returns when no connection is waiting for its first byte.
func (f *Splitter) Wait() { f.detecting.Wait() }

// Close closes the listener and all connections that haven't been passed on.
func (f *Splitter) Close() {
	f.closeOnce.Do(func() {
		f.mu.Lock()
		close(f.done)

		for c := range f.waiting {
			c.Close()
		}

		f.mu.Unlock()
		f.listener.Close()
	})
}

// splitListener is one of the two resulting listeners.
type splitListener struct {
	split *Splitter
	conns <-chan net.Conn
}

func (l splitListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.split.done:
		return nil, net.ErrClosed
	}
}

func (l splitListener) Close() error {
	l.split.Close()
	return nil
}
func (l splitListener) Addr() net.Addr { return l.split.Addr() }

// peekedConn is a connection whose first byte has already been read.
type peekedConn struct {
	net.Conn
	first []byte
}

func (b *peekedConn) Read(p []byte) (int, error) {
	if len(b.first) > 0 && len(p) > 0 {
		n := copy(p, b.first)
		b.first = b.first[n:]
		return n, nil
	}

	return b.Conn.Read(p)
}
