package testenv

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"sync"
	"syscall"
	"testing"
)

// ReservePort returns an address on host that belongs to the test until it ends. It refuses
// connections, except while the test, or a program that was told the address, listens on it.
func ReservePort(t testing.TB, host string) netip.AddrPort {
	t.Helper()

	address, release, err := HoldPort(host)
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(release)

	return address
}

// ReserveAddress is [ReservePort] on 127.0.0.1, and returns host:port.
func ReserveAddress(t testing.TB) string {
	t.Helper()

	return ReservePort(t, "127.0.0.1").String()
}

// Listen listens on a reserved address until the test ends, for servers that a test stops or
// restarts. As soon as the listener is closed, the address refuses connections and can be
// listened on again.
func Listen(t testing.TB, address string) net.Listener {
	t.Helper()

	parsed, err := netip.ParseAddrPort(address)
	if err != nil {
		t.Fatal(err)
	}

	l, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(parsed))
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { _ = l.Close() })

	return listener{l, sync.OnceValue(func() error { return shutDown(l) })}
}

// UnstartedServer is [httptest.NewUnstartedServer] on a reserved address, which refuses
// connections after the server is closed.
func UnstartedServer(t testing.TB, handler http.Handler) *httptest.Server {
	t.Helper()

	return &httptest.Server{
		Listener: Listen(t, ReserveAddress(t)),
		Config:   &http.Server{Handler: handler},
	}
}

// listener stops listening even if there is a copy of its socket. Each program that a parallel
// test starts has such a copy between fork and exec.
type listener struct {
	*net.TCPListener

	stop func() error
}

// Close returns when the port refuses connections, also if another goroutine is closing it.
func (l listener) Close() error { return l.stop() }

// shutDown stops all copies of the socket. It closes l first, so that Accept returns
// [net.ErrClosed].
func shutDown(l *net.TCPListener) error {
	socket, err := l.File()
	if err != nil {
		return errors.Join(err, l.Close())
	}
	defer socket.Close()

	if err := l.Close(); err != nil {
		return err
	}

	return syscall.Shutdown(int(socket.Fd()), syscall.SHUT_RDWR)
}

// HoldPort binds a socket to a free port of an IPv4 address, but does not listen on it. Until
// release is called, the kernel gives the port neither to outgoing connections nor to listeners on
// port 0.
//
// A server that is told the address can listen on it if it sets SO_REUSEADDR, as Go programs and
// nginx do. While none listens, connections are refused.
func HoldPort(host string) (address netip.AddrPort, release func(), err error) {
	ip, err := netip.ParseAddr(host)
	if err != nil || !ip.Is4() {
		return address, nil, fmt.Errorf("reserving a port: %q is not an IPv4 address", host)
	}

	socket, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return address, nil, fmt.Errorf("reserving a port: %w", err)
	}

	release = func() { _ = syscall.Close(socket) }

	number, err := bind(socket, ip)
	if err != nil {
		release()
		return address, nil, fmt.Errorf("reserving a port on %s: %w", host, err)
	}

	return netip.AddrPortFrom(ip, number), release, nil
}

// bind binds the socket to a free port, and returns its number.
func bind(socket int, ip netip.Addr) (uint16, error) {
	if err := syscall.SetsockoptInt(socket, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1); err != nil {
		return 0, err
	}

	if err := syscall.Bind(socket, &syscall.SockaddrInet4{Addr: ip.As4()}); err != nil {
		return 0, err
	}

	name, err := syscall.Getsockname(socket)
	if err != nil {
		return 0, err
	}

	bound, ok := name.(*syscall.SockaddrInet4)
	if !ok {
		return 0, fmt.Errorf("the socket has an address of type %T", name)
	}

	return uint16(bound.Port), nil
}
