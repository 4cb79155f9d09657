package transport

import (
	"net"
	"sync"
)

// protocolListener is the listener of one protocol. The port puts accepted connections into it.
type protocolListener struct {
	conns chan net.Conn
	once  sync.Once
	done  chan struct{}
	addr  net.Addr
}

func (q *protocolListener) put(conn net.Conn) {
	select {
	case q.conns <- conn:
	case <-q.done:
		conn.Close()
	}
}

func (q *protocolListener) Accept() (net.Conn, error) {
	select {
	case conn := <-q.conns:
		return conn, nil
	case <-q.done:
		return nil, net.ErrClosed
	}
}

func (q *protocolListener) Close() error {
	q.once.Do(func() { close(q.done) })
	return nil
}

func (q *protocolListener) Addr() net.Addr { return q.addr }
