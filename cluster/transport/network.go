package transport

import (
	"context"
	"fmt"
	"net"

	"bcm/internal/dial"
)

// Network opens listeners and connections. The zero value uses the network of the operating
// system. Tests replace it, to lose packets and interrupt connections.
type Network struct {
	Listen       func(addr string) (net.Listener, error)
	ListenPacket func(addr string) (net.PacketConn, error)
	Dial         func(ctx context.Context, addr string) (net.Conn, error)
}

// OrSystem replaces missing functions by those of the operating system.
func (n Network) OrSystem() Network {
	if n.Listen == nil {
		n.Listen = func(addr string) (net.Listener, error) {
			var c net.ListenConfig
			return c.Listen(context.Background(), "tcp", addr)
		}
	}

	if n.ListenPacket == nil {
		n.ListenPacket = func(addr string) (net.PacketConn, error) {
			var c net.ListenConfig
			return c.ListenPacket(context.Background(), "udp", addr)
		}
	}

	if n.Dial == nil {
		n.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
			return dial.Context(ctx, "tcp", addr)
		}
	}

	return n
}

// Advertised returns the address that is announced to others. Its host, port or both may differ
// from the listening address. Port 0 stands for the port that is listened on.
func Advertised(want string, listening net.Addr) (string, error) {
	host, port, err := net.SplitHostPort(listening.String())
	if err != nil {
		return "", err
	}

	if want != "" {
		wantHost, wantPort, err := net.SplitHostPort(want)
		if err != nil {
			return "", fmt.Errorf("address to advertise: %w", err)
		}
		if wantHost != "" {
			host = wantHost
		}
		if wantPort != "0" {
			port = wantPort
		}
	}

	ip := net.ParseIP(host)
	unspecified := ip != nil && ip.IsUnspecified()
	if host == "" || unspecified {
		return "", fmt.Errorf("listening on all addresses (%s): set the address to advertise", listening)
	}

	return net.JoinHostPort(host, port), nil
}
