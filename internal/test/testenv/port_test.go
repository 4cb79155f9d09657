package testenv

import (
	"errors"
	"net"
	"syscall"
	"testing"
)

func wantDial(t *testing.T, when string, dialer net.Dialer, address string, want error) {
	t.Helper()

	conn, err := dialer.DialContext(t.Context(), "tcp", address)
	if err == nil {
		defer conn.Close()
	}

	if !errors.Is(err, want) {
		t.Fatalf("connecting %s: got %v, want %v", when, err, want)
	}
}

func TestReservedPortIsNotFree(t *testing.T) {
	server := Listen(t, ReserveAddress(t))
	dialer := net.Dialer{LocalAddr: net.TCPAddrFromAddrPort(ReservePort(t, "127.0.0.1"))}

	wantDial(t, "from a reserved port", dialer, server.Addr().String(), syscall.EADDRINUSE)
}

func TestRestartOnReservedAddress(t *testing.T) {
	address := ReserveAddress(t)
	wantDial(t, "before Listen", net.Dialer{}, address, syscall.ECONNREFUSED)

	for range 2 {
		l := Listen(t, address)
		wantDial(t, "after Listen", net.Dialer{}, address, nil)

		inherited, err := l.(listener).File() // as in a child process before exec
		if err != nil {
			t.Fatal(err)
		}

		t.Cleanup(func() { _ = inherited.Close() })

		if err := l.Close(); err != nil {
			t.Fatal(err)
		}

		wantDial(t, "after Close", net.Dialer{}, address, syscall.ECONNREFUSED)
	}
}
