package fsm

import (
	"fmt"
	"strconv"
	"strings"
)

// Entrance is a port that every manager opens for clients of a SEP sesam server that know
// nothing of the cluster. Connections are forwarded to the server's host unchanged.
type Entrance struct {
	Listen int `cbor:"listen"`
	To     int `cbor:"to,omitempty"` // port on the server's host; 0 is the registered one
}

func (e Entrance) String() string {
	if e.To == 0 {
		return strconv.Itoa(e.Listen)
	}
	return fmt.Sprintf("%d:%d", e.Listen, e.To)
}

// DataPorts returns the ports, besides the registered one, at which a SEP sesam server
// accepts the data of its clients: over HTTP, over a protocol similar to FTP, and over
// HTTPS. Entrances lead to no other ports.
func DataPorts() []int { return []int{11000, 11001, 11443} }

// IsHostName reports whether a text is a host name that a TLS client may send: in lower
// case, and not an IP address.
func IsHostName(s string) bool {
	labels := strings.Split(s, ".")
	if len(s) > 253 || strings.Trim(labels[len(labels)-1], "0123456789") == "" {
		return false
	}

	for _, label := range labels {
		if label == "" || len(label) > 63 || label[0] == '-' || label[len(label)-1] == '-' ||
			strings.Trim(label, "abcdefghijklmnopqrstuvwxyz0123456789-_") != "" {
			return false
		}
	}

	return true
}

// SplitPort splits an address into host and port; the default port is that of HTTPS.
func SplitPort(address string) (host, port string) {
	i := strings.LastIndexByte(address, ':')
	if i < 0 || strings.HasSuffix(address, "]") {
		return address, "443"
	}
	return address[:i], address[i+1:]
}

// HostPort returns the host:port of an https:// address.
func HostPort(address string) string { return strings.TrimPrefix(address, "https://") }

// IsFingerprint reports whether a text is a SHA-256 in hexadecimal.
func IsFingerprint(s string) bool { return len(s) == 64 && strings.Trim(s, "0123456789abcdef") == "" }
