package serverinput

import (
	"net"
	"strings"

	"bcm/pki"
)

// URL completes HOST and HOST:PORT with the defaults of SEP sesam.
func URL(address string) string {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		host, port = address, "11401"
	}
	if strings.Contains(address, "/") || !pki.IsHost(host) {
		return address
	}

	return "https://" + net.JoinHostPort(host, port)
}

// Fingerprint converts the forms of OpenSSL and of browsers, such as "SHA256 Fingerprint=3F:9A:…".
func Fingerprint(text string) string {
	text = text[strings.LastIndex(text, "=")+1:]
	return strings.ToLower(strings.NewReplacer(":", "", " ", "").Replace(strings.TrimSpace(text)))
}
