package proxy

import (
	"context"
	"errors"
	"io"
	"net"
	"net/url"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"bcm/api/ratelimit"
	"bcm/fsm"
	"bcm/fsm/dispatch"
)

// connectionIdleTimeout is how long a TCP connection may be silent in both directions. The system's
// keepalive detects dead peers sooner.
const connectionIdleTimeout = time.Hour

// relay connects a client to a server and copies all bytes, until ctx ends. If it can't, it
// returns and the connection is closed: the protocol is unknown, so there is no way to tell
// the client the reason.
func (l *listeners) relay(ctx context.Context, o endpoint, client net.Conn) {
	v, err := l.Cluster.View(ctx, fsm.Local())
	if err != nil {
		return
	}

	n, found := v.Nodes.Get(o.server)
	s, ok := v.Servers.Get(o.server)
	if !found || !ok || !s.PassThrough { // the state has changed, and the endpoint is about to be closed
		return
	}

	if _, err := l.checkReachable(v, n, s); err != nil {
		l.metrics.countConnection(o.kind, n.Name, resultUnreachable)
		return
	}

	network := ratelimit.Network(hostOf(client.RemoteAddr()))
	leave, err := l.connections.acquire(n.ID, n.ID+" "+network)
	if err != nil {
		l.log.Debug("connection refused: too many", "server", n.Name, "from", network, "error", err)
		l.metrics.countConnection(o.kind, n.Name, resultRefused)
		return
	}
	defer leave()

	server, err := l.dial(ctx, dispatch.ServerAccess(v, s), o.targetPort)
	if err != nil {
		l.log.Debug("connection to server failed", "server", n.Name, "error", err)
		l.metrics.countConnection(o.kind, n.Name, resultUnreachable)
		return
	}
	defer server.Close()

	l.metrics.countConnection(o.kind, n.Name, resultCarried)
	to, from, closed := l.metrics.trackOpenConnection(o.kind, n.Name)
	defer closed()

	l.splice(ctx, client, server, to, from)
}

// dial connects to a port of a server's host, or to the registered port if port is 0.
func (p *Proxy) dial(ctx context.Context, access fsm.ServerAccess, port int) (net.Conn, error) {
	u, err := url.Parse(access.Address)
	if err != nil {
		return nil, err
	}

	to := u.Port()
	switch {
	case port != 0:
		to = strconv.Itoa(port)
	case to == "":
		to = "443"
	}

	return p.Servers.Dial(ctx, access, net.JoinHostPort(u.Hostname(), to))
}

// splice copies bytes in both directions. It returns when both sides have finished, one
// connection has failed, ctx ends, or nothing has arrived for [connectionIdleTimeout].
func (p *Proxy) splice(ctx context.Context, client, server net.Conn, to, from prometheus.Counter) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	context.AfterFunc(ctx, func() {
		_ = client.Close()
		_ = server.Close()
	})

	idle := time.AfterFunc(connectionIdleTimeout, cancel)
	defer idle.Stop()

	copyTo := func(to, from net.Conn, count prometheus.Counter) {
		buffer := p.buffers.Get()
		defer p.buffers.Put(buffer)
		for {
			n, err := from.Read(buffer)
			idle.Reset(connectionIdleTimeout)
			if n > 0 {
				count.Add(float64(n))
				if _, err := to.Write(buffer[:n]); err != nil {
					cancel()
					return
				}
			}

			if err != nil {
				if !errors.Is(err, io.EOF) || closeWrite(to) != nil {
					cancel()
				}
				return
			}
		}
	}

	var back sync.WaitGroup
	back.Go(func() { copyTo(client, server, from) })
	copyTo(server, client, to)
	back.Wait()
}

// closeWrite ends one direction of a connection. It fails if the connection supports only
// closing both.
func closeWrite(conn net.Conn) error {
	half, ok := conn.(interface{ CloseWrite() error })
	if !ok {
		return errors.ErrUnsupported
	}
	return half.CloseWrite()
}

// hostOf returns the host of an address of the form host:port.
func hostOf(address net.Addr) string {
	host, _, err := net.SplitHostPort(address.String())
	if err != nil {
		return address.String()
	}
	return host
}
