package gossip

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"bcm/cluster/transport"
	"bcm/fsm"
	"bcm/internal/dial"
)

// Gossip announces IP addresses, not names. Debian and Ubuntu map the name of a host to 127.0.1.1
// on that host, so a member may not know the address that its name has for the others. It then
// announces the loopback address, and the others look up its name themselves.

const (
	lookupTimeout = time.Second // memberlist waits meanwhile
	lookupEvery   = 30 * time.Second
)

// resolveAdvertised returns the address that this member announces.
func resolveAdvertised(want string, listening net.Addr) (net.IP, int, error) {
	addr, err := transport.Advertised(want, listening)
	if err != nil {
		return nil, 0, err
	}

	host, portText, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, 0, err
	}

	port, err := strconv.Atoi(portText)
	if err != nil {
		return nil, 0, fmt.Errorf("port %q: %w", portText, err)
	}

	if ip := net.ParseIP(host); ip != nil {
		return ip, port, nil
	}

	ips, err := lookupIP(context.Background(), host)
	if err != nil {
		return nil, 0, err
	}

	return preferRoutable(ips), port, nil
}

func lookupIP(ctx context.Context, host string) (ips []net.IP, err error) {
	found, err := dial.Lookup(ctx, host)
	for _, ip := range found {
		ips = append(ips, ip.AsSlice())
	}

	return ips, err
}

// joinSeeds is like [memberlist.Memberlist.Join] for seeds of the form [id/]host[:port]. It looks up
// their names itself, because memberlist would wait for a dead name server.
func joinSeeds(ctx context.Context, ring *memberlist.Memberlist, seeds []string) error {
	found, errs := make([][]string, len(seeds)), make([]error, len(seeds))

	var lookups sync.WaitGroup
	for i, seed := range seeds {
		lookups.Go(func() { found[i], errs[i] = resolveSeed(ctx, seed) })
	}
	lookups.Wait()

	joined, err := ring.Join(slices.Concat(found...))
	if joined > 0 {
		return nil
	}

	return errors.Join(append(errs, err)...)
}

func resolveSeed(ctx context.Context, seed string) (resolved []string, err error) {
	id, address := path.Split(seed)
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		host = strings.Trim(address, "[]")
	}

	ips, err := lookupIP(ctx, host)
	for _, ip := range ips {
		resolved = append(resolved, id+strings.TrimSuffix(net.JoinHostPort(ip.String(), port), ":"))
	}

	return resolved, err
}

// preferRoutable returns the first address that other hosts can reach, or else the first one.
func preferRoutable(ips []net.IP) net.IP {
	return ips[max(0, slices.IndexFunc(ips, net.IP.IsGlobalUnicast))]
}

// peerAddresses finds the addresses of members that announce a loopback address.
type peerAddresses struct {
	currentView func() *fsm.View
	published   func(id string) string // returns an address in a member's metadata
	lookup      func(ctx context.Context, host string) ([]net.IP, error)

	mu    sync.Mutex
	cache map[string]lookupResult // by host name
}

// lookupResult is the result of looking up a host name.
type lookupResult struct {
	ip net.IP // nil if no lookup has succeeded yet
	at time.Time
}

func newPeerAddresses(currentView func() *fsm.View) *peerAddresses {
	return &peerAddresses{
		currentView: currentView,
		published:   func(string) string { return "" },
		lookup:      lookupIP,
		cache:       make(map[string]lookupResult),
	}
}

// dialAddress returns the address at which this member reaches another one.
func (p *peerAddresses) dialAddress(peer memberlist.Address) string {
	announced, err := netip.ParseAddrPort(peer.Addr)
	if err != nil || !announced.Addr().IsLoopback() {
		return peer.Addr
	}

	host, _, err := net.SplitHostPort(p.advertisedBy(peer.Name))
	if err != nil || net.ParseIP(host) != nil {
		return peer.Addr
	}

	ip := p.resolve(host)
	if ip == nil {
		return peer.Addr
	}

	return net.JoinHostPort(ip.String(), strconv.Itoa(int(announced.Port())))
}

// advertisedBy returns an address that a member advertises, or "". An agent and a manager that is
// still joining have no state, and only know the metadata of the others.
func (p *peerAddresses) advertisedBy(id string) string {
	if p.currentView == nil {
		return p.published(id)
	}
	if node, ok := p.currentView().Nodes.Get(id); ok {
		return node.Addresses.Gossip
	}

	return p.published(id)
}

// resolve returns the address of a host. After a failed lookup it returns the previous one, or nil.
func (p *peerAddresses) resolve(host string) net.IP {
	p.mu.Lock()
	defer p.mu.Unlock()

	last := p.cache[host]
	if time.Since(last.at) < lookupEvery {
		return last.ip
	}

	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()

	if ips, err := p.lookup(ctx, host); err == nil {
		last.ip = preferRoutable(ips)
	}

	last.at = time.Now()
	p.cache[host] = last

	return last.ip
}
