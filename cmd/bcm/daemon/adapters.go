package daemon

import (
	"context"
	"errors"
	"net"
	"net/http"
	"slices"
	"strconv"
	"time"

	"bcm/agent"
	"bcm/agent/sesam/forward"
	"bcm/agent/sesam/rest"
	"bcm/agent/tunnel"
	"bcm/api/backend"
	"bcm/api/problem"
	"bcm/api/proxy"
	"bcm/cluster"
	"bcm/cluster/transport"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
	"bcm/internal/dial"
	"bcm/pki"
)

// apiCluster adapts [cluster.Node] to the API.
type apiCluster struct{ *cluster.Node }

func (c apiCluster) Leadership() backend.Leadership { return backend.Leadership(c.Node.Leadership()) }

func (c apiCluster) Status() backend.Status {
	s := c.Node.Status()
	out := backend.Status{
		Leadership:       backend.Leadership(s.Leadership),
		Term:             s.Term,
		CommitIndex:      s.CommitIndex,
		AppliedIndex:     s.AppliedIndex,
		FailureTolerance: s.FailureTolerance,
		Expected:         s.Expected,
		InContact:        s.InContact,
		TurnedAway:       s.TurnedAway,
	}

	for _, m := range s.Members {
		out.Members = append(out.Members, backend.Member(m))
	}

	return out
}

// localCluster adapts [cluster.Node] to an agent in the same process.
type localCluster struct{ *cluster.Node }

// localOrdersWait is how long a manager's own agent waits for new orders in one call.
const localOrdersWait = 3 * time.Second

func (c localCluster) Orders(ctx context.Context, node string, after uint64) (fsm.Orders, error) {
	return c.Node.Orders(ctx, node, after, localOrdersWait)
}

func (c localCluster) Progress(_ context.Context, _ string, p []fsm.Progress) error {
	c.Node.SetProgress(p)
	return nil
}

// prober returns the prober for the agent of the manager with this identity.
func (c localCluster) prober(identity *pki.Holder) *agent.Prober {
	return newProber(identity, func(_ context.Context, p fsm.AddressProbe) error {
		c.RecordProbe(identity.Identity().ID, p)
		return nil
	})
}

// newProber returns a prober that connects with a node's identity.
func newProber(identity *pki.Holder, report func(context.Context, fsm.AddressProbe) error) *agent.Prober {
	return &agent.Prober{Report: report, Dial: func(ctx context.Context, storage fsm.Peer) error {
		if storage.Address == simulatedStorageAddress {
			return nil
		}
		return agent.DialStorage(ctx, identity, storage)
	}}
}

// sesamServers connects the API to SEP sesam servers.
type sesamServers struct {
	forwarder *forward.Forwarder
	tunnels   *tunnel.Hub
}

// Probe returns the certificate of a server.
func (s sesamServers) Probe(ctx context.Context, to fsm.ServerAccess) (backend.ServerCertificate, error) {
	cert, err := s.forwarder.Probe(ctx, to)
	return backend.ServerCertificate(cert), err
}

// CheckLogin logs in to a server that is not part of the cluster yet.
func (sesamServers) CheckLogin(ctx context.Context, to fsm.ServerAccess) error {
	err := rest.CheckLogin(ctx, to)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, rest.ErrLogin):
		return problem.Invalid("password", "%v", err)
	case errors.Is(err, rest.ErrFingerprint) && to.Fingerprint == "":
		return problem.Invalid("trusted_ca", "%v", err)
	case errors.Is(err, rest.ErrFingerprint):
		return problem.Invalid("fingerprint", "%v", err)
	}

	return problem.Invalid("address", "%v", err)
}

// Plain returns a transport that forwards requests unchanged.
func (s sesamServers) Plain(to fsm.ServerAccess) http.RoundTripper { return s.forwarder.Transport(to) }

// Dial opens a connection to a port of a server's host.
func (s sesamServers) Dial(ctx context.Context, to fsm.ServerAccess, address string) (net.Conn, error) {
	return s.forwarder.Dial(ctx, to, address)
}

// AskWithoutLogin checks whether a server demands a login from this manager.
func (s sesamServers) AskWithoutLogin(ctx context.Context, to fsm.ServerAccess) (fsm.LoginCheck, error) {
	return s.forwarder.AskWithoutLogin(ctx, to)
}

// Account returns a transport that sends requests in a session of the account.
func (s sesamServers) Account(to fsm.ServerAccess) http.RoundTripper {
	return s.forwarder.SessionTransport(to)
}

// Forget drops the sessions and idle connections of a server.
func (s sesamServers) Forget(server string) { s.forwarder.Forget(server) }

// Tunnels returns the tunnels through nodes.
func (s sesamServers) Tunnels() []backend.Tunnel {
	var all []backend.Tunnel
	for _, t := range s.tunnels.Stats() {
		all = append(all, backend.Tunnel(t))
	}
	return all
}

// tunnelDialer returns a function that opens a tunnel connection to a manager. A node behind NAT or
// a load balancer looks for it at the outer addresses, where any manager may answer.
func tunnelDialer(id *agent.Identity) func(ctx context.Context, manager fsm.Peer) (net.Conn, error) {
	return func(ctx context.Context, manager fsm.Peer) (net.Conn, error) {
		trust := id.Holder.ClientTLS(transport.ALPNTunnel, manager.ID)
		known := id.Managers()
		outer := slices.DeleteFunc(slices.Clone(known), func(m fsm.Peer) bool { return m.ID != "" })

		for _, m := range outer {
			for range known {
				brief, cancel := context.WithTimeout(ctx, time.Second)
				conn, err := dial.TLS(brief, m.Address, trust)
				cancel()

				if err == nil {
					return conn, nil
				}
				if !errors.Is(err, pki.ErrPeer) {
					break
				}
			}
		}

		return dial.TLS(ctx, manager.Address, trust)
	}
}

// entranceRetryInterval is the time between two attempts to open a port, and between two login checks.
const entranceRetryInterval = 10 * time.Second

// entranceConfig configures the ports on which the proxy accepts the clients of SEP sesam servers.
// They listen on the same host as the API.
func (m *manager) entranceConfig() proxy.EntranceConfig {
	host := service.AdvertisedHost(m.endpoints.API.Listen)
	return proxy.EntranceConfig{
		ID:     m.identity.ID(),
		Shared: m.ports.Sesam,
		Retry:  entranceRetryInterval,
		Listen: func(ctx context.Context, port int) (net.Listener, error) {
			var c net.ListenConfig
			return c.Listen(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(port)))
		},
	}
}
