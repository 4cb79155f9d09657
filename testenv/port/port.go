package port

import (
	"fmt"
	"net/netip"
	"syscall"
)

// Reserve binds a socket to a free port of an IPv4 address, but does not listen on it. Until
// release is called, the kernel gives the port neither to outgoing connections nor to listeners on
// port 0.
//
// A server that is told the address can listen on it if it sets SO_REUSEADDR, as Go programs and
// nginx do. While none listens, connections are refused.
func Reserve(host string) (address netip.AddrPort, release func(), err error) {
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
