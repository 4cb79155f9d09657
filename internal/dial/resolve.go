package dial

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

const (
	maxNameServers = 3                      // as in resolv.conf
	askAllAfter    = 300 * time.Millisecond // the system would wait five seconds, for each search domain
)

// resolve looks a host up as the system does. If that takes long, it also asks each name server
// by itself. Of those, only addresses count: a spare server may not know private names.
func resolve(ctx context.Context, host string) ([]netip.Addr, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	type result struct {
		ips []netip.Addr
		err error
	}

	results := make(chan result, 1+maxNameServers)
	ask := func(r *net.Resolver, final bool) {
		ips, err := r.LookupNetIP(ctx, "ip", host)
		for i, ip := range ips {
			ips[i] = ip.Unmap()
		}
		if err == nil || final {
			results <- result{ips, err}
		}
	}

	go ask(net.DefaultResolver, true)
	defer time.AfterFunc(askAllAfter, func() {
		var servers nameServers
		for i := range maxNameServers {
			go ask(servers.only(i), false)
		}
	}).Stop()

	first := <-results
	return first.ips, first.err
}

// nameServers numbers the system's name servers in the order in which resolvers turn to them.
type nameServers struct {
	mu   sync.Mutex
	seen []string
}

// only returns a resolver that skips all name servers but one.
func (s *nameServers) only(number int) *net.Resolver {
	connect := func(ctx context.Context, network, server string) (net.Conn, error) {
		if s.numberOf(server) != number {
			return nil, errors.ErrUnsupported
		}
		return new(net.Dialer).DialContext(ctx, network, server)
	}

	return &net.Resolver{PreferGo: true, Dial: connect}
}

func (s *nameServers) numberOf(server string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Contains(s.seen, server) {
		s.seen = append(s.seen, server)
	}

	return slices.Index(s.seen, server)
}
