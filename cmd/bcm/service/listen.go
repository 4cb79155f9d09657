package service

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"strings"
	"syscall"

	"bcm/cmd/bcm/cli/usage"
)

// anyPort in a listen address lets the node choose the port.
const anyPort = "0"

// Ports are chosen below the range for outgoing connections (from 32768 on Linux, 49152
// elsewhere), so that none of these takes the port while the node restarts.
const (
	minFreePort     = 10240
	maxFreePort     = 32767
	maxBindAttempts = 100
)

// port has the configuration of a port, and the fields of [Ports] that opening it sets.
type port struct {
	name      string // as in the flag --listen-NAME
	listen    string
	advertise string
	saved     Endpoint // at the last start

	endpoint *Endpoint
	tcp      *net.Listener
	udp      *net.PacketConn // nil if the port is only for TCP
}

// number returns the configured port, or else the saved one, or else anyPort.
func (p port) number() string {
	for _, addr := range []string{p.listen, p.saved.Listen} {
		_, number, err := net.SplitHostPort(addr)
		if err == nil && strings.Trim(number, "0") != "" { // package net takes "" and "00" for 0
			return number
		}
	}

	return anyPort
}

// open opens the port and determines its addresses.
func (p port) open(ctx context.Context, advertiseHost string) error {
	host, _, err := net.SplitHostPort(p.listen)
	if err != nil {
		return usage.Errorf("listen address %q: %v", p.listen, err)
	}

	number := p.number()
	if number == anyPort {
		number, err = p.bindFree(ctx, host)
	} else {
		err = p.bind(ctx, net.JoinHostPort(host, number))
	}

	if err != nil {
		return p.withRemedy(err)
	}

	*p.endpoint, err = resolve(host, number, p.advertise, advertiseHost)

	return err
}

// bindFree tries random ports until one opens, and returns its number.
func (p port) bindFree(ctx context.Context, host string) (number string, err error) {
	for range maxBindAttempts {
		number = strconv.Itoa(minFreePort + rand.IntN(maxFreePort-minFreePort+1))

		err = p.bind(ctx, net.JoinHostPort(host, number))
		if !errors.Is(err, syscall.EADDRINUSE) {
			break
		}
	}

	return number, err
}

// bind opens all sockets of the port, or none.
func (p port) bind(ctx context.Context, addr string) error {
	var c net.ListenConfig

	tcp, err := c.Listen(ctx, "tcp", addr)
	if err != nil {
		return err
	}

	if p.udp != nil {
		if *p.udp, err = c.ListenPacket(ctx, "udp", addr); err != nil {
			return errors.Join(err, tcp.Close())
		}
	}

	*p.tcp = tcp

	return nil
}

// withRemedy adds the remedy to the error of a port that could not be opened.
func (p port) withRemedy(err error) error {
	remedy := "choose another address with --listen-" + p.name

	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return fmt.Errorf("%s: %w; is another bcm running? %s", p.name, err, remedy)
	case errors.Is(err, syscall.EACCES):
		return fmt.Errorf("%s: %w%s", p.name, err, LowPortHint(err))
	default:
		return fmt.Errorf("%s: %w; %s", p.name, err, remedy)
	}
}

// LowPortHint explains how to allow ports below 1024, if that is the cause of err.
func LowPortHint(err error) string {
	if !errors.Is(err, syscall.EACCES) {
		return ""
	}

	return "; a port below 1024 needs the capability CAP_NET_BIND_SERVICE: under systemd, copy " +
		"/usr/share/bcm/systemd/bcm-manager.service.d/low-ports.conf to " +
		"/etc/systemd/system/bcm-manager.service.d; or choose a higher port"
}
