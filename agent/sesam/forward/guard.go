package forward

import (
	"context"
	"net"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
)

// AskWithoutLogin checks whether a server demands a login from this manager. If the server carries out
// the request, all connections of its own clients to its API are closed.
func (c *Forwarder) AskWithoutLogin(ctx context.Context, access fsm.ServerAccess) (fsm.LoginCheck, error) {
	host, port := fsm.SplitPort(rest.HostPort(access))
	address := host + ":" + port

	return c.askBy(ctx, access, func(ctx context.Context) (net.Conn, error) {
		return c.dial(ctx, access, address, directRoute(address))
	})
}

func (c *Forwarder) askBy(ctx context.Context, access fsm.ServerAccess, by route) (fsm.LoginCheck, error) {
	check, err := rest.AskWithoutLogin(ctx, access, by)
	if check.Served() {
		for conn, server := range c.guarded.Range {
			conn, ok := conn.(net.Conn)
			if ok && server == access.ID {
				conn.Close()
			}
		}
	}

	return check, err
}

// dialGuarded connects to the API of a server for people who have not logged in to the cluster. It fails
// unless the server demands a login on the route that the connection took.
//
// Each connection gets a check of its own, after it is made. An earlier result might be about another
// route, or from before the server was restarted with other settings.
func (c *Forwarder) dialGuarded(
	ctx context.Context,
	access fsm.ServerAccess,
	address string,
	direct route,
) (net.Conn, error) {
	var own net.Conn
	conn, err := c.dial(ctx, access, address, func(ctx context.Context) (_ net.Conn, err error) {
		own, err = direct(ctx)
		return own, err
	})
	if err != nil {
		return nil, err
	}

	taken := direct
	if conn != own {
		taken = c.tunnelRoute(access, address)
	}

	guarded := &guardedConn{Conn: conn, forwarder: c}
	c.guarded.Store(guarded, access.ID)

	check, err := c.askBy(ctx, access, taken)
	if err == nil {
		err = check.Refusal(access.Name)
	}
	if err != nil {
		_ = guarded.Close() // nothing was sent
		return nil, err
	}

	return guarded, nil
}

// guardedConn is a connection that a later check can close.
type guardedConn struct {
	net.Conn
	forwarder *Forwarder
}

func (g *guardedConn) Close() error {
	g.forwarder.guarded.Delete(g)
	return g.Conn.Close()
}

// NetConn lets a relay end one direction of the connection, or reset it.
func (g *guardedConn) NetConn() net.Conn { return g.Conn }
