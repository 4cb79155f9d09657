package service

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"syscall"

	"bcm/cluster/transport"
	"bcm/cmd/bcm/config"
)

// Ports has the open ports of a node; unused ones are nil. Components get these listeners and
// don't open the ports again, so that no other process can take one in between.
type Ports struct {
	Endpoints Endpoints // the addresses of the ports

	API     net.Listener
	Member  net.Listener
	Gossip  net.Listener
	Storage net.Listener
	Metrics net.Listener
	Sesam   net.Listener

	gossipUDP net.PacketConn
}

// OpenPorts opens the ports of the node in dir that have an address in listen. Port 0 stands for the
// port of the last start, or else a free one. Missing advertised addresses are detected;
// advertiseHost, if set, applies to all ports. After an error, no port is open.
func OpenPorts(
	ctx context.Context,
	dir string,
	listen, advertise config.Addresses,
	advertiseHost string,
) (*Ports, error) {
	saved, err := LoadEndpoints(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	p := &Ports{Endpoints: Endpoints{PID: os.Getpid()}}
	all := []port{
		{"api", listen.API, advertise.API, saved.API, &p.Endpoints.API, &p.API, nil},
		{"member", listen.Member, advertise.Member, saved.Member, &p.Endpoints.Member, &p.Member, nil},
		{"gossip", listen.Gossip, advertise.Gossip, saved.Gossip, &p.Endpoints.Gossip, &p.Gossip, &p.gossipUDP},
		{"storage", listen.Storage, advertise.Storage, saved.Storage, &p.Endpoints.Storage, &p.Storage, nil},
		{"metrics", listen.Metrics, advertise.Metrics, saved.Metrics, &p.Endpoints.Metrics, &p.Metrics, nil},
		{"sesam", listen.Sesam, advertise.Sesam, saved.Sesam, &p.Endpoints.Sesam, &p.Sesam, nil},
	}

	for _, next := range openingOrder(all) {
		if err := next.open(ctx, advertiseHost); err != nil {
			p.Close()
			return nil, err
		}
	}

	return p, nil
}

// OpenGossip opens the gossip port of an agent. If that port is taken, it uses the one of the last start,
// or else a free one.
func (p *Ports) OpenGossip(ctx context.Context, dir, listen, advertise, advertiseHost string) error {
	saved, _ := LoadEndpoints(dir) // OpenPorts has reported a file that can't be read
	gossip := port{"gossip", listen, advertise, saved.Gossip, &p.Endpoints.Gossip, &p.Gossip, &p.gossipUDP}

	err := gossip.open(ctx, advertiseHost)
	for _, last := range []Endpoint{saved.Gossip, {}} {
		if errors.Is(err, syscall.EADDRINUSE) {
			gossip.listen, gossip.saved = net.JoinHostPort(AdvertisedHost(listen), anyPort), last
			err = gossip.open(ctx, advertiseHost)
		}
	}

	return err
}

// openingOrder returns the ports that are used. Those with a known number come first, so that
// their number is not chosen for another one.
func openingOrder(all []port) []port {
	var known, free []port

	for _, p := range all {
		switch {
		case p.listen == "":
		case p.number() == anyPort:
			free = append(free, p)
		default:
			known = append(known, p)
		}
	}

	return append(known, free...)
}

// Network returns a network that hands out the open member and gossip ports, and opens no others.
func (p *Ports) Network() transport.Network {
	return transport.Network{
		Listen: func(addr string) (net.Listener, error) {
			switch addr {
			case p.Endpoints.Member.Listen:
				return p.Member, nil
			case p.Endpoints.Gossip.Listen:
				return p.Gossip, nil
			}

			return nil, fmt.Errorf("%s is neither the member port nor the gossip port", addr)
		},
		ListenPacket: func(string) (net.PacketConn, error) { return p.gossipUDP, nil },
	}
}

// Lend returns a network that hands out copies of a manager's ports. The ports stay open when those are closed.
func (p *Ports) Lend() transport.Network {
	listeners := map[string]net.Listener{
		p.Endpoints.API.Listen:    p.API,
		p.Endpoints.Member.Listen: p.Member,
		p.Endpoints.Gossip.Listen: p.Gossip,
	}

	return transport.Network{
		Listen:       func(addr string) (net.Listener, error) { return copySocket(listeners[addr], net.FileListener) },
		ListenPacket: func(string) (net.PacketConn, error) { return copySocket(p.gossipUDP, net.FilePacketConn) },
	}
}

func copySocket[T any](socket T, open func(*os.File) (T, error)) (none T, err error) {
	s, ok := any(socket).(interface{ File() (*os.File, error) })
	if !ok {
		return none, fmt.Errorf("a port of type %T can't be copied", socket)
	}

	file, err := s.File()
	if err != nil {
		return none, err
	}
	defer file.Close()

	return open(file)
}

// Close closes the ports that their components have not closed.
func (p *Ports) Close() {
	for _, l := range []net.Listener{p.API, p.Member, p.Gossip, p.Storage, p.Metrics, p.Sesam} {
		if l != nil {
			_ = l.Close()
		}
	}

	if p.gossipUDP != nil {
		_ = p.gossipUDP.Close()
	}
}
