package tunnel

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/libp2p/go-yamux/v5"
)

// Timeouts of the manager's end.
const (
	idleTimeout = 2 * time.Minute // how long an unused tunnel stays open
	openTimeout = 3 * time.Second // how long to wait for a tunnel
)

// HubConfig configures a [Hub].
type HubConfig struct {
	// Peer returns the node at the other end of a connection.
	Peer func(tls.ConnectionState) (string, error)
	// OnChange is called when the set of wanted or open tunnels changes. The map has the nodes from
	// which a tunnel is wanted, and whether it is open. OnChange must return quickly and must not
	// call the Hub.
	OnChange    func(map[string]bool)
	IdleTimeout time.Duration // how long an unused tunnel stays open; 0 means 2 minutes
	Log         hclog.Logger
}

// Hub opens streams through the tunnels of nodes. It requests a tunnel when the first stream is
// needed and drops it some time after the last one. Its methods are safe for concurrent use.
type Hub struct {
	cfg HubConfig

	mu      sync.Mutex
	closed  bool
	tunnels map[string]*nodeTunnel // by node id; kept for their counters
}

// nodeTunnel is the state of one node's tunnel.
type nodeTunnel struct {
	traffic byteCounts

	// Guarded by the hub:
	wanted    bool
	users     int            // streams and callers that wait for the tunnel
	idleTimer *time.Timer    // expires the tunnel; nil while there are users
	session   *yamux.Session // nil if there is no tunnel
	opened    chan struct{}  // closed when the tunnel opens
}

// Stat has the state and the counters of a node's tunnel.
type Stat struct {
	Node     string
	Open     bool
	Streams  int   // including callers that wait for the tunnel
	To, From int64 // bytes
}

// NewHub returns a Hub without tunnels.
func NewHub(cfg HubConfig) *Hub {
	if cfg.IdleTimeout == 0 {
		cfg.IdleTimeout = idleTimeout
	}
	return &Hub{cfg: cfg, tunnels: make(map[string]*nodeTunnel)}
}

// Serve accepts tunnels until the listener is closed. The listener must return TLS connections
// of authorised nodes with a completed handshake.
func (h *Hub) Serve(l net.Listener) error {
	for {
		raw, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return nil
		}
		if err != nil {
			return err
		}

		if err := h.acceptTunnel(raw); err != nil {
			h.cfg.Log.Debug("tunnel refused", "from", raw.RemoteAddr(), "reason", err)
			raw.Close()
		}
	}
}

// acceptTunnel uses a connection as its node's tunnel. It replaces an existing tunnel, because the
// node opens a new one only after it has lost the old one.
func (h *Hub) acceptTunnel(raw net.Conn) error {
	secure, ok := raw.(*tls.Conn)
	if !ok {
		return fmt.Errorf("connection of type %T", raw)
	}

	node, err := h.cfg.Peer(secure.ConnectionState())
	if err != nil {
		return err
	}

	h.mu.Lock()
	defer h.mu.Unlock()

	l := h.tunnels[node]
	if l == nil || !l.wanted || h.closed {
		return fmt.Errorf("no tunnel from node %s was requested", node)
	}

	session, err := yamux.Client(raw, yamuxConfig(h.cfg.Log), nil)
	if err != nil {
		return err
	}

	if l.session != nil {
		go closeSession(l.session) // sends a closing message, which may take a while
	} else {
		close(l.opened)
	}

	l.session = session
	h.notifyChange()
	h.cfg.Log.Info("tunnel opened", "node", node)
	go func() {
		<-session.CloseChan()
		h.sessionClosed(node, session)
	}()

	return nil
}

// sessionClosed handles the end of a tunnel.
func (h *Hub) sessionClosed(node string, session *yamux.Session) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if l := h.tunnels[node]; l.session == session {
		h.clearSession(l)
	}

	h.cfg.Log.Info("tunnel closed", "node", node)
}

// clearSession records that a node's tunnel is no longer open.
func (h *Hub) clearSession(l *nodeTunnel) {
	l.session, l.opened = nil, make(chan struct{})
	h.notifyChange()
}

// Dial connects to a port of a server through a node. It requests a tunnel if needed and waits
// for it briefly.
func (h *Hub) Dial(ctx context.Context, node, server string, port uint16) (net.Conn, error) {
	c, err := h.dial(ctx, node, server, port)
	if err != nil {
		return nil, &net.OpError{
			Op:  "dial",
			Net: "tunnel",
			Err: err,
		}
	}

	return c, nil
}

func (h *Hub) dial(ctx context.Context, node, server string, port uint16) (_ net.Conn, err error) {
	l, err := h.acquire(node)
	if err != nil {
		return nil, err
	}

	release := sync.OnceFunc(func() { h.release(node, l) })
	defer func() {
		if err != nil {
			release()
		}
	}()

	session, err := h.awaitSession(ctx, l)
	if err != nil {
		return nil, err
	}

	s, err := session.OpenStream(ctx)
	if err != nil {
		return nil, err
	}

	if err := requestStream(ctx, s, request{server, port}); err != nil {
		_ = s.Reset()
		return nil, err
	}

	return &conn{s, node, &l.traffic, release}, nil
}

// requestStream sends the request of a stream and waits for the node's reply.
func requestStream(ctx context.Context, s *yamux.Stream, want request) error {
	stop := context.AfterFunc(ctx, func() { _ = s.Reset() })
	defer stop()

	var answer reply
	err := errors.Join(s.SetDeadline(time.Now().Add(requestTimeout)), writeMessage(s, want))
	if err == nil {
		err = readMessage(s, &answer)
	}

	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return fmt.Errorf("the node did not reply: %w", err)
	case answer.Refused != "":
		return errors.New(answer.Refused)
	case !stop():
		return ctx.Err()
	}

	return s.SetDeadline(time.Time{})
}

// acquire registers a user of the node's tunnel and requests the tunnel if needed.
func (h *Hub) acquire(node string) (*nodeTunnel, error) {
	h.mu.Lock()
	defer h.mu.Unlock()

	l := h.tunnels[node]
	if l == nil {
		l = &nodeTunnel{opened: make(chan struct{})}
		h.tunnels[node] = l
	}

	switch {
	case h.closed:
		return nil, net.ErrClosed
	case l.users >= maxStreams:
		return nil, fmt.Errorf("the tunnel already has the maximum of %d connections", maxStreams)
	}

	l.users++
	if l.idleTimer != nil {
		l.idleTimer.Stop()
		l.idleTimer = nil
	}

	if !l.wanted {
		l.wanted = true
		h.notifyChange()
	}

	return l, nil
}

// awaitSession returns the tunnel once it is open.
func (h *Hub) awaitSession(ctx context.Context, l *nodeTunnel) (*yamux.Session, error) {
	limit := time.NewTimer(openTimeout)
	defer limit.Stop()
	for {
		h.mu.Lock()
		if l.session != nil && l.session.IsClosed() { // closed, but not handled by sessionClosed yet
			h.clearSession(l)
		}

		session, opened := l.session, l.opened
		h.mu.Unlock()
		if session != nil {
			return session, nil
		}

		select {
		case <-opened:
		case <-limit.C:
			return nil, fmt.Errorf("the node opened no tunnel within %v", openTimeout)
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// release removes a user. After the last one has left, the tunnel is kept for a while.
func (h *Hub) release(node string, l *nodeTunnel) {
	h.mu.Lock()
	defer h.mu.Unlock()
	l.users--

	if l.users == 0 && !h.closed {
		l.idleTimer = time.AfterFunc(h.cfg.IdleTimeout, func() { h.expire(node, l) })
	}
}

// expire closes an unused tunnel. It first withdraws the request, so that the node doesn't open
// the tunnel again.
func (h *Hub) expire(node string, l *nodeTunnel) {
	h.mu.Lock()
	defer h.mu.Unlock()

	if l.users > 0 || !l.wanted {
		return
	}

	l.wanted = false
	if l.session == nil {
		h.notifyChange()
		return
	}

	h.cfg.Log.Info("closing an unused tunnel", "node", node)
	go closeSession(l.session) // sends a closing message, which may take a while
	h.clearSession(l)
}

// notifyChange reports the wanted and open tunnels.
func (h *Hub) notifyChange() {
	all := make(map[string]bool)
	for node, l := range h.tunnels {
		if l.wanted {
			all[node] = l.session != nil
		}
	}

	h.cfg.OnChange(all)
}

// Stats returns the state of all tunnels, including former ones.
func (h *Hub) Stats() []Stat {
	h.mu.Lock()
	defer h.mu.Unlock()

	all := make([]Stat, 0, len(h.tunnels))
	for node, l := range h.tunnels {
		all = append(all, Stat{
			Node:    node,
			Open:    l.session != nil,
			Streams: l.users,
			To:      l.traffic.sent.Load(),
			From:    l.traffic.received.Load(),
		})
	}

	return all
}

// Close closes all tunnels and their streams. No new ones can be opened.
func (h *Hub) Close() {
	h.mu.Lock()
	h.closed = true
	var open []*yamux.Session
	for _, l := range h.tunnels {
		l.wanted = false
		if l.idleTimer != nil {
			l.idleTimer.Stop()
		}
		if l.session != nil {
			open = append(open, l.session)
		}
	}

	h.notifyChange()
	h.mu.Unlock()

	for _, s := range open {
		closeSession(s)
	}
}
