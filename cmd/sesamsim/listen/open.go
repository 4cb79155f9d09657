package listen

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"strconv"
	"syscall"
)

// Free ports are chosen below the range for outgoing connections. Otherwise
// such a connection could take the port while the server is down.
const (
	minFreePort = 10240
	maxFreePort = 32767
)

// Open opens a port. For port 0, it uses the port of the last start, which lastPort returns, so
// that clients find the server again. If lastPort returns "", it chooses a free port.
func Open(address string, lastPort func() string) (l net.Listener, err error) {
	listen := func(addr string) (net.Listener, error) {
		return new(net.ListenConfig).Listen(context.Background(), "tcp", addr)
	}
	host, port, err := net.SplitHostPort(address)
	if err != nil || port != "0" {
		return listen(address)
	}
	if old := lastPort(); old != "" {
		return listen(net.JoinHostPort(host, old))
	}

	for range 100 {
		l, err = listen(net.JoinHostPort(host, strconv.Itoa(minFreePort+rand.IntN(maxFreePort-minFreePort+1))))
		if !errors.Is(err, syscall.EADDRINUSE) {
			break
		}
	}

	return l, err
}
