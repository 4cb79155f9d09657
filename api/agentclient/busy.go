package agentclient

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"slices"
	"time"

	"bcm/internal/admission"
	"bcm/internal/backoff"
	"bcm/internal/dial"
)

// errNoHandshake replaces the EOF, which after a handshake means that the node was removed.
var errNoHandshake = errors.New("it has closed the connection at once, so it is starting, busy or shutting down")

// isPatient reports whether the node calls rarely, as the agents of clients do.
func (c *Client) isPatient() bool { return c.wait > 0 }

// connect opens a connection to a manager, and tells it whether this node should go first.
func (c *Client) connect(ctx context.Context, address string, trust *tls.Config) (net.Conn, error) {
	dialer := dial.Dialer{Timeout: agentDialTimeout}
	raw, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}

	limit := agentDialTimeout
	if c.isPatient() {
		limit = agentCallTimeout
	}
	if !c.isPatient() || c.connected.Load() {
		trust = trust.Clone()
		trust.NextProtos = append(slices.Clip(trust.NextProtos), admission.Urgent)
	}

	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	conn := tls.Client(raw, trust)
	if err = conn.HandshakeContext(ctx); err == nil {
		return conn, nil
	}

	raw.Close()
	if errors.Is(err, io.EOF) {
		return nil, errNoHandshake
	}

	return nil, admission.Explain(err)
}

// stayAway reports whether a busy manager has named a time, and notes it. Only patient nodes keep to it. They don't
// ask the other managers meanwhile, which are as busy.
func (c *Client) stayAway(conn *managerConn, err error) bool {
	wait := admission.WaitAfter(err)
	if wait == 0 || !c.isPatient() {
		return false
	}

	c.returnAt.Store(new(time.Now().Add(wait)))
	c.recordAnswer() // a search for other addresses would add to the load
	if !c.connected.Load() {
		c.demote(conn)
	}

	return true
}

// awaitReturn waits for that time, unless the call has its connection already.
func (c *Client) awaitReturn(ctx context.Context, path string) error {
	at := c.returnAt.Load()
	if at == nil || path == ordersPath && c.connected.Load() {
		return nil
	}

	return backoff.Sleep(ctx, time.Until(*at))
}
