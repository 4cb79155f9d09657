package proxy

import (
	"context"
	"net"
	"net/url"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"bcm/api/ratelimit"
	"bcm/fsm"
	"bcm/fsm/traffic"
	"bcm/internal/splice"
)

// relay connects a client to a server and copies all bytes, until ctx ends. If it can't, it
// returns and the connection is reset: the protocol is unknown, so there is no way to tell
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

	ctx, t, err := l.beginTransfer(ctx, traffic.Route{Server: s.ID, Way: o.kind, Tunnel: s.Via})
	if err != nil {
		l.log.Debug("connection refused", "server", n.Name, "from", network, "error", err)
		l.metrics.countConnection(o.kind, n.Name, resultRefused)
		return
	}
	defer t.end()

	server, err := l.dial(ctx, accessForTransfers(v, s), o.targetPort)
	if err != nil {
		l.log.Debug("connection to server failed", "server", n.Name, "error", err)
		l.metrics.countConnection(o.kind, n.Name, resultUnreachable)
		return
	}

	t.connected(server)
	l.metrics.countConnection(o.kind, n.Name, resultCarried)
	to, from, closed := l.metrics.trackOpenConnection(o.kind, n.Name)
	defer closed()

	splice.Join(ctx, t.counted(client, to), t.counted(server, from))
}

// counted returns an end of the transfer whose incoming bytes are counted.
func (t *transfer) counted(conn net.Conn, bytes prometheus.Counter) splice.End {
	return splice.End{Conn: conn, OnRead: func(n int) {
		t.moved()
		bytes.Add(float64(n))
	}}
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

// hostOf returns the host of an address of the form host:port.
func hostOf(address net.Addr) string {
	host, _, err := net.SplitHostPort(address.String())
	if err != nil {
		return address.String()
	}
	return host
}
