package forward

import (
	"context"
	"net"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
)

// Client returns a new client that takes the route of forwarded requests. The caller closes it.
func (c *Forwarder) Client(access fsm.ServerAccess) *rest.Client {
	return rest.NewClient(access, func(ctx context.Context, _, address string) (net.Conn, error) {
		return c.dial(ctx, access, address, directRoute(address))
	})
}
