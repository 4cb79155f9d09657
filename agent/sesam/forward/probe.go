package forward

import (
	"context"
	"net"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
)

// Probe returns the certificate that a server presents to the node that monitors it. If access has only an
// address, this manager connects itself.
func (c *Forwarder) Probe(ctx context.Context, access fsm.ServerAccess) (rest.Certificate, error) {
	return rest.ProbeBy(ctx, access.Address, func(ctx context.Context, _, address string) (net.Conn, error) {
		return c.dial(ctx, access, address, directRoute(address))
	})
}
