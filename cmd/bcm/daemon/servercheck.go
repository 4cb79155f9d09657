package daemon

import (
	"context"

	"bcm/agent/sesam"
	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/sesamcheck"
)

// Check finds out which features work with a server.
func (s sesamServers) Check(
	ctx context.Context,
	to fsm.ServerAccess,
	others []fsm.ServerAccess,
	write bool,
) sesamcheck.ServerCheck {
	return sesam.Check(ctx, s.forwarder.Client(to), sesam.CheckOptions{Write: write, Others: s.clients(others)})
}

// SameServer returns the name of the other server that provably is the same one, or "".
func (s sesamServers) SameServer(ctx context.Context, to fsm.ServerAccess, others []fsm.ServerAccess) string {
	c := s.forwarder.Client(to)
	defer c.Close(context.WithoutCancel(ctx))

	return c.SameServer(ctx, s.clients(others))
}

func (s sesamServers) clients(servers []fsm.ServerAccess) (all []*rest.Client) {
	for _, to := range servers {
		all = append(all, s.forwarder.Client(to))
	}
	return all
}
