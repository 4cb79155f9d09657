package rest

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"syscall"
	"time"

	"bcm/fsm"
	"bcm/internal/dial"
	"bcm/internal/dialcheck"
	"bcm/pki"
)

// Limits for connections.
const (
	dialTimeout   = 3 * time.Second
	answerTimeout = 30 * time.Second
	maxConns      = 8 // connections per server
)

// pinnedTLS returns a TLS configuration that accepts only trusted fingerprints. Servers have
// self-signed certificates, so there is no chain to verify.
func pinnedTLS(trusts func(fingerprint string) bool) *tls.Config {
	return &tls.Config{
		MinVersion:         tls.VersionTLS12,
		InsecureSkipVerify: true, //nolint:gosec // the fingerprint is checked below in every handshake
		VerifyConnection: func(state tls.ConnectionState) error {
			if got := pki.Fingerprint(state.PeerCertificates[0]); !trusts(got) {
				return fmt.Errorf("%w: its fingerprint is %s", ErrFingerprint, got)
			}
			return nil
		},
	}
}

// Dial connects to a server. Loopback addresses must be given explicitly, not by a name
// that resolves to one.
func Dial(ctx context.Context, network, address string) (net.Conn, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}

	named, err := netip.ParseAddr(host)
	isLoopback := err == nil && named.Unmap().IsLoopback()
	local := host == "localhost" || isLoopback
	d := dial.Dialer{
		Timeout: dialTimeout,
		Control: func(_, to string, _ syscall.RawConn) error { return checkAddress(to, local) },
	}

	return d.DialContext(ctx, network, address)
}

// checkAddress refuses addresses that no server can have. Loopback addresses are permitted
// if local is set.
func checkAddress(to string, local bool) error {
	ip, err := dialcheck.Address(to)
	if err == nil && ip.IsLoopback() && !local {
		err = fmt.Errorf("%s can't be the address of a server: it is this host", ip)
	}
	return err
}

// Transport returns an HTTP transport for the server with the given fingerprint. It uses no
// proxy.
func Transport(fingerprint string) *http.Transport {
	return newTransport(func(shown string) bool { return shown == fingerprint })
}

func newTransport(trusts func(fingerprint string) bool) *http.Transport {
	return &http.Transport{
		DialContext:           Dial,
		TLSClientConfig:       pinnedTLS(trusts),
		TLSHandshakeTimeout:   dialTimeout,
		ResponseHeaderTimeout: answerTimeout,
		MaxConnsPerHost:       maxConns,
		MaxIdleConnsPerHost:   maxConns,
		IdleConnTimeout:       time.Minute,
		DisableCompression:    true,
	}
}

// Certificate is what a server presents before it is trusted.
type Certificate struct {
	Fingerprint string
	Subject     string
	Issuer      string
	NotAfter    time.Time
	Release     string // as reported without a login; "" if unknown
}

// Probe returns a server's certificate and release. It sends nothing secret.
func Probe(ctx context.Context, address string) (Certificate, error) {
	u, err := url.Parse(address)
	if err != nil || u.Port() == "" || address != "https://"+u.Host {
		return Certificate{}, fmt.Errorf("%q is not of the form https://host:port", address)
	}

	conn, err := Dial(ctx, "tcp", u.Host)
	if err != nil {
		return Certificate{}, unreachableError(err)
	}
	defer conn.Close()

	ctx, cancel := context.WithTimeout(ctx, 2*dialTimeout)
	defer cancel()

	secure := tls.Client(conn, &tls.Config{
		MinVersion:         tls.VersionTLS12,
		ServerName:         u.Hostname(),
		InsecureSkipVerify: true, //nolint:gosec // a user is asked whether to trust the certificate
	})
	if err := secure.HandshakeContext(ctx); err != nil {
		return Certificate{}, unreachableError(err)
	}
	if len(secure.ConnectionState().PeerCertificates) == 0 {
		return Certificate{}, errors.New("the server presents no certificate")
	}

	cert := secure.ConnectionState().PeerCertificates[0]
	shown := Certificate{
		Fingerprint: pki.Fingerprint(cert),
		Subject:     cert.Subject.String(),
		Issuer:      cert.Issuer.String(),
		NotAfter:    cert.NotAfter,
	}

	anonymous := NewClient(fsm.ServerAccess{Address: "https://" + u.Host, Fingerprint: shown.Fingerprint}, nil)
	defer anonymous.HTTP.CloseIdleConnections()

	info, err := anonymous.send(ctx, http.MethodGet, pathV1+"server/getInfo", nil, "", readResponse)
	if err == nil { // not all servers answer without a login
		shown.Release = info.Object().Text("release")
	}

	return shown, nil
}
