package forward

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
)

// headStart is how long the preferred route to a server is tried alone.
const headStart = 500 * time.Millisecond

// route connects to a server in one way.
type route func(context.Context) (net.Conn, error)

// Dial connects to host:port. If the server is reached through another node, the host must be
// the one in the server's registration. At the port of its API, the server must demand a login.
func (c *Forwarder) Dial(ctx context.Context, access fsm.ServerAccess, address string) (net.Conn, error) {
	_, port, err := rest.SplitAddress(address)
	_, apiPort, apiErr := rest.SplitAddress(rest.HostPort(access))
	if err == nil && apiErr == nil && port != apiPort {
		return c.dial(ctx, access, address, directRoute(address))
	}

	return c.dialGuarded(ctx, access, address, directRoute(address))
}

func directRoute(address string) route {
	return func(ctx context.Context) (net.Conn, error) { return rest.Dial(ctx, "tcp", address) }
}

// tunnelRoute returns the route through the node that monitors the server.
func (c *Forwarder) tunnelRoute(access fsm.ServerAccess, address string) route {
	return func(ctx context.Context) (net.Conn, error) {
		host, port, err := rest.SplitAddress(address)
		own, _, ownErr := rest.SplitAddress(rest.HostPort(access))
		if err != nil || ownErr != nil || host != own {
			return nil, fmt.Errorf("%s is not on the host of the server: %w", address, errors.Join(err, ownErr))
		}

		return c.tunnels.Dial(ctx, cmp.Or(access.Via, access.Monitor), access.ID, port)
	}
}

// dial connects directly, or through the node that monitors the server. The route is chosen before anything
// is sent, so no request can arrive by both.
func (c *Forwarder) dial(ctx context.Context, access fsm.ServerAccess, address string, direct route) (net.Conn, error) {
	node, tunnel := cmp.Or(access.Via, access.Monitor), c.tunnelRoute(access, address)

	switch {
	case node == "" || node == c.managerID || slices.Contains(access.FailsFrom, node):
		return direct(ctx)
	case access.Via != "":
		return tunnel(ctx)
	case slices.Contains(access.FailsFrom, c.managerID):
		return dialEither(ctx, tunnel, direct)
	}

	return dialEither(ctx, direct, tunnel)
}

// sameRoutes reports whether [Forwarder.dial] chooses between the same managers.
func sameRoutes(a, b fsm.ServerAccess) bool {
	return a.Monitor == b.Monitor && slices.Equal(a.FailsFrom, b.FailsFrom)
}

// dialEither returns the first connection that one of two routes makes, or the error of the preferred one.
func dialEither(ctx context.Context, preferred, other route) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	alone, startOther := context.WithTimeout(ctx, headStart)
	defer startOther()

	fallback := make(chan net.Conn, 1)
	go func() {
		defer close(fallback)

		if <-alone.Done(); ctx.Err() != nil {
			return
		}
		if conn, err := other(ctx); err == nil {
			fallback <- conn
			cancel()
		}
	}()

	conn, err := preferred(ctx)
	if err == nil {
		cancel()
	}

	startOther()
	if second := <-fallback; second != nil {
		if err != nil {
			return second, nil
		}
		second.Close()
	}

	return conn, err
}
