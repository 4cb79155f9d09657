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
	spareAfter     = 5 * time.Second        // the default timeout of resolv.conf
)

type resolver interface {
	LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error)
}

// answer is the result of one resolver.
type answer struct {
	rank int // 0 for the system, 1 for its first name server, and so on
	ips  []netip.Addr
	err  error
}

// resolve looks a host up as the system does, but waits only once for name servers that are down.
func resolve(ctx context.Context, host string) ([]netip.Addr, error) {
	var servers nameServers
	all := []resolver{net.DefaultResolver}
	for i := range maxNameServers {
		all = append(all, servers.only(i))
	}

	return askInOrder(ctx, host, all)
}

// askInOrder asks the system's resolver and, if that takes long, those of the single name servers. A spare server
// may not know private names, or give public addresses for them. So its errors never count, and its addresses
// only after the first server has had its time.
func askInOrder(ctx context.Context, host string, all []resolver) ([]netip.Addr, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	answers := make(chan answer, len(all))
	ask := func(rank int) {
		ips, err := all[rank].LookupNetIP(ctx, "ip", host)
		for i, ip := range ips {
			ips[i] = ip.Unmap()
		}
		answers <- answer{rank, ips, err}
	}

	go ask(0)
	defer time.AfterFunc(askAllAfter, func() {
		for rank := 1; rank < len(all); rank++ {
			go ask(rank)
		}
	}).Stop()

	return bestAnswer(answers)
}

func bestAnswer(answers <-chan answer) ([]netip.Addr, error) {
	var spare *answer
	timeout := time.After(spareAfter)

	for late := false; !late || spare == nil; {
		select {
		case <-timeout:
			late = true
		case a := <-answers:
			switch {
			case a.rank == 0 && isTimeout(a.err) && spare != nil:
				late = true
			case a.rank == 0, a.rank == 1 && a.err == nil:
				return a.ips, a.err
			case a.err == nil && (spare == nil || a.rank < spare.rank):
				spare = &a
			}
		}
	}

	return spare.ips, nil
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
