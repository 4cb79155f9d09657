package rest

import (
	"net"
	"strconv"
	"strings"

	"bcm/fsm"
)

// HostPort returns the address of a server as host:port.
func HostPort(access fsm.ServerAccess) string { return strings.TrimPrefix(access.Address, "https://") }

// SplitAddress returns the host and port of an address; the default port is 443.
func SplitAddress(address string) (host string, port uint16, err error) {
	host, text, err := net.SplitHostPort(address)
	if err != nil {
		host, text, err = net.SplitHostPort(address + ":443")
	}
	if err != nil {
		return "", 0, err
	}

	n, err := strconv.ParseUint(text, 10, 16)
	return host, uint16(n), err
}

// PortAddress returns host:port of a server's port, "" if it is unknown.
func PortAddress(access fsm.ServerAccess, port fsm.TLSPort) string {
	host, own, err := SplitAddress(HostPort(access))
	number := int(own)
	if port == fsm.DataPort {
		number = access.DataPort
	}
	if err != nil || number == 0 {
		return ""
	}

	return net.JoinHostPort(host, strconv.Itoa(number))
}

// SameAccess reports whether the access settings are the same.
func SameAccess(a, b fsm.ServerAccess) bool {
	return a.Name == b.Name &&
		a.Address == b.Address &&
		a.Account == b.Account &&
		a.Password == b.Password &&
		a.Fingerprint == b.Fingerprint &&
		a.TrustedCA == b.TrustedCA &&
		a.Via == b.Via &&
		a.Said == b.Said
}
