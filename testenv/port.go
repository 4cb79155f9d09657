package testenv

import (
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"sync"
	"syscall"
	"testing"

	"bcm/testenv/port"
)

// ReservePort returns an address on host that belongs to the test until it ends. It refuses
// connections, except while the test, or a program that was told the address, listens on it.
func ReservePort(t testing.TB, host string) netip.AddrPort {
	t.Helper()

	address, release, err := port.Reserve(host)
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
