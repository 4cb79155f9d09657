package forward

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
)

// Forwarder forwards clients' requests to servers, unchanged or in the session of an account. It
// pools connections per server and keeps one session per account. Its methods are safe for
// concurrent use.
type Forwarder struct {
	managerID string
	tunnels   TunnelDialer
	guarded   sync.Map // the id of the server for each open *guardedConn
	mu        sync.Mutex
	pools     map[poolKey]*serverPool
}

// TunnelDialer connects to a port of a server through another node.
type TunnelDialer interface {
	Dial(ctx context.Context, node, server string, port uint16) (net.Conn, error)
}

type poolKey struct {
	server, account string
}

// Limits for forwarded requests.
const (
	responseTimeout = time.Minute // longest wait for the start of a response
	maxIdle         = 256         // idle connections per server
	maxBuffered     = 1 << 20     // size of a request body that is buffered so that it can be repeated
)

// NewForwarder returns a Forwarder for the manager with the id self. It connects through another
// node to servers that this manager can't reach.
func NewForwarder(self string, tunnels TunnelDialer) *Forwarder {
	return &Forwarder{
		managerID: self,
		tunnels:   tunnels,
		pools:     make(map[poolKey]*serverPool),
	}
}

// Transport returns a transport that forwards requests unchanged. It uses the address and
// fingerprint of access, but not the account. Requests fail unless the server demands a login.
func (c *Forwarder) Transport(access fsm.ServerAccess) http.RoundTripper {
	access.Account = ""
	access.Password = ""
	access.Said = 0
	return c.poolFor(access).transport
}

// SessionTransport returns a transport that forwards requests in a session of the account. It logs
// in when needed, and again if the server has ended the session.
func (c *Forwarder) SessionTransport(access fsm.ServerAccess) http.RoundTripper {
	return c.poolFor(access)
}

// poolFor returns the connections to a server, with new ones if its access settings have changed.
func (c *Forwarder) poolFor(access fsm.ServerAccess) *serverPool {
	c.mu.Lock()
	defer c.mu.Unlock()

	id := poolKey{access.ID, access.Account}
	l := c.pools[id]
	if l == nil || !rest.SameAccess(l.Access, access) || !sameRoutes(l.Access, access) {
		if l != nil {
			l.transport.shutdown()
			go l.logout()
		}

		dial := c.dial
		if access.Account == "" {
			dial = c.dialGuarded
		}

		dialServer := func(ctx context.Context, _, address string) (net.Conn, error) {
			return dial(ctx, access, address, func(ctx context.Context) (net.Conn, error) {
				return rest.DialChecked(ctx, address, l.closeIdle)
			})
		}
		t := rest.Transport(access)

		t.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := dialServer(ctx, network, address)
			return ignoreWriteErrors{conn}, err
		}

		t.ResponseHeaderTimeout = responseTimeout
		t.MaxConnsPerHost = 0
		t.MaxIdleConnsPerHost = maxIdle
		t.MaxIdleConns = 0
		t.WriteBufferSize, t.ReadBufferSize = 32<<10, 32<<10
		l = &serverPool{Client: rest.NewClient(access, dialServer), transport: &directTransport{Transport: t}}
		c.pools[id] = l
	}

	return l
}

// ignoreWriteErrors is a connection that hides write errors. A server may respond to a large
// request and stop reading it. Without this, http.Transport would discard the response when it
// can't send the rest.
type ignoreWriteErrors struct{ net.Conn }

// Write reports success unless the connection was closed locally; reading shows what the server
// did.
func (l ignoreWriteErrors) Write(p []byte) (int, error) {
	if n, err := l.Conn.Write(p); errors.Is(err, net.ErrClosed) {
		return n, err
	}
	return len(p), nil
}

// Close logs out of all sessions, as far as ctx allows, and closes idle connections.
func (c *Forwarder) Close(ctx context.Context) {
	c.mu.Lock()
	all := c.pools
	c.pools = make(map[poolKey]*serverPool)
	c.mu.Unlock()

	for _, l := range all {
		l.Close(ctx)
		l.transport.shutdown()
	}
}

// serverPool holds the connections to one server. The embedded Client manages the sessions.
// Forwarded requests have connections of their own, so neither delays the other.
type serverPool struct {
	*rest.Client
	transport *directTransport
	inUse     sync.RWMutex // read-locked by requests in progress
}

// closeIdle closes the connections that no request uses.
func (l *serverPool) closeIdle() {
	l.HTTP.CloseIdleConnections()
	l.transport.closeIdle()
}

// logout logs out after the pool was replaced and its requests have ended.
func (l *serverPool) logout() {
	l.inUse.Lock()
	defer l.inUse.Unlock()
	l.Close(context.Background())
}

// RoundTrip forwards one request in the account's session.
func (l *serverPool) RoundTrip(req *http.Request) (*http.Response, error) {
	l.inUse.RLock()
	defer l.inUse.RUnlock()

	body, err := bufferBody(req)
	if err != nil {
		return nil, err
	}

	unrepeatable := body == nil && req.Body != nil
	if unrepeatable { // make sure first that the session is valid
		_, err := l.Get(req.Context(), rest.PathV2+"server/info")
		if errors.Is(err, rest.ErrLogin) || errors.Is(err, rest.ErrUnreachable) {
			return nil, err
		}
	}

	for retried := false; ; retried = true {
		session, err := l.Login(req.Context())
		if err != nil {
			return nil, err
		}

		out := req.Clone(req.Context())
		out.Header.Set(rest.SessionHeader, session)
		if body != nil {
			out.Body = io.NopCloser(bytes.NewReader(body))
			out.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(body)), nil }
		}

		resp, err := l.transport.RoundTrip(out)
		if err != nil || resp.StatusCode != http.StatusUnauthorized {
			return resp, err
		}

		resp.Body.Close()
		l.DropSession(session)
		if retried || unrepeatable {
			return nil, fmt.Errorf("%w: it rejected the new session of the account", rest.ErrLogin)
		}
	}
}

// bufferBody reads a small body so that it can be sent again. It returns nil if there is no
// body or it is too large.
func bufferBody(req *http.Request) ([]byte, error) {
	if req.Body == http.NoBody {
		return []byte{}, nil
	}
	if req.Body == nil || req.ContentLength <= 0 || req.ContentLength > maxBuffered {
		return nil, nil
	}
	defer req.Body.Close()

	data := make([]byte, req.ContentLength)
	if _, err := io.ReadFull(req.Body, data); err != nil {
		return nil, fmt.Errorf("the request body is incomplete: %w", err)
	}

	return data, nil
}
