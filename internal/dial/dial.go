package dial

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/netip"
	"slices"
	"syscall"
	"time"
)

const (
	defaultTimeout   = 10 * time.Second
	nextAddressDelay = 300 * time.Millisecond // until the next address of a host is tried, too
)

// Dialer has the options of connections. The zero value is ready for use.
type Dialer struct {
	// Timeout limits the connection to each address, without the lookup. The default is ten seconds.
	Timeout time.Duration

	// Control may refuse an IP address, as in [net.Dialer]. It sees the remembered ones, too.
	Control func(network, address string, c syscall.RawConn) error

	// Unverified says that the peer may not have to prove who it is. Then "no such host" is final,
	// because the old address may belong to someone else. For other peers it isn't: a public name
	// server that stands in for a private one gives the same answer.
	Unverified bool
}

// Context connects with the default options.
func Context(ctx context.Context, network, address string) (net.Conn, error) {
	return Dialer{}.DialContext(ctx, network, address)
}

// TLS connects with the default options, and completes the handshake. The connection is a [*tls.Conn].
func TLS(ctx context.Context, address string, config *tls.Config) (net.Conn, error) {
	raw, err := Context(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}

	if config.ServerName == "" {
		config = config.Clone()
		config.ServerName, _, _ = net.SplitHostPort(address) // it has just worked
	}

	conn := tls.Client(raw, config)
	if err := conn.HandshakeContext(ctx); err != nil {
		raw.Close()
		return nil, err
	}

	return conn, nil
}

// DialContext connects to host:port. Its errors are like those of [net.Dialer.DialContext].
func (d Dialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	d.Timeout = cmp.Or(d.Timeout, defaultTimeout)
	plain := net.Dialer{Timeout: d.Timeout, Control: d.Control}

	host, port, err := net.SplitHostPort(address)
	if err != nil || !needsNameServer(host) {
		return plain.DialContext(ctx, network, address)
	}

	conn, err := d.dialHost(ctx, system, host, func(ctx context.Context, ip netip.Addr) (net.Conn, error) {
		return plain.DialContext(ctx, network, net.JoinHostPort(ip.String(), port))
	})
	if errors.As(err, new(*net.DNSError)) {
		err = &net.OpError{Op: "dial", Net: network, Err: err}
	}

	return conn, err
}

func needsNameServer(host string) bool {
	_, err := netip.ParseAddr(host)
	return err != nil && host != "" && host != "localhost"
}

type connectFunc func(context.Context, netip.Addr) (net.Conn, error)

func (d Dialer) dialHost(ctx context.Context, b *book, host string, connect connectFunc) (net.Conn, error) {
	l := b.lookUp(host)
	ips, err := l.addresses(ctx, d.Unverified)
	if err != nil {
		return nil, err
	}

	end := time.Now().Add(d.Timeout)
	first := connectAny(ctx, ips, connect)

	// The name may have moved. A late answer gets as much time as a silent host would have taken.
	if first.err != nil && l.wait(ctx, time.Until(end)) {
		tried := func(ip netip.Addr) bool { return slices.Contains(ips, ip) }
		if others := slices.DeleteFunc(slices.Clone(l.answer), tried); len(others) > 0 {
			first = connectAny(ctx, others, connect)
		} else if isNotFound(l.err) {
			return nil, l.err
		}
	}

	if first.err == nil {
		b.setWorked(host, first.ip)
	}

	return first.conn, first.err
}

// attempt is the result of connecting to one address.
type attempt struct {
	ip   netip.Addr
	conn net.Conn
	err  error
}

// connectAny returns the first attempt that succeeds, or else that for the first address.
func connectAny(ctx context.Context, ips []netip.Addr, connect connectFunc) (failed attempt) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	attempts, returned := make(chan attempt), make(chan struct{})
	defer close(returned)

	try := func(ip netip.Addr) {
		conn, err := connect(ctx, ip)
		select {
		case attempts <- attempt{ip, conn, err}:
		case <-returned:
			if err == nil {
				conn.Close()
			}
		}
	}

	for begun, ended := 0, 0; ended < len(ips); {
		if begun < len(ips) {
			go try(ips[begun])
			begun++
		}

		select {
		case <-time.After(nextAddressDelay):
		case a := <-attempts:
			if a.err == nil {
				return a
			}
			if a.ip == ips[0] {
				failed = a
			}
			ended++
		}
	}

	return failed
}
