package rest

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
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

// verifier returns an error unless a chain, which is never empty, belongs to the server.
type verifier func(chain []*x509.Certificate) error

// verifiedTLS returns a TLS configuration in which only verify decides. Many servers have self-signed
// certificates.
func verifiedTLS(verify verifier) *tls.Config {
	return &tls.Config{
		MinVersion:         tls.VersionTLS12,
		InsecureSkipVerify: true, //nolint:gosec // verify is called in every handshake
		VerifyConnection:   func(state tls.ConnectionState) error { return verify(state.PeerCertificates) },
	}
}

// verifyChain accepts the trusted certificate of a server, and those of its trusted CA.
func verifyChain(access fsm.ServerAccess, chain []*x509.Certificate) error {
	got := pki.Fingerprint(chain[0])
	if got == access.Fingerprint {
		return nil
	}
	if access.TrustedCA.PEM == "" {
		return fmt.Errorf("%w: its fingerprint is %s", ErrFingerprint, got)
	}

	err := VerifyByCA(access, chain)
	invalid, ok := errors.AsType[x509.CertificateInvalidError](err)
	if ok && invalid.Reason == x509.Expired { // its text has the current time, so each attempt would be reported
		err = fmt.Errorf("%s has expired or is not valid yet", invalid.Cert.Subject)
	}
	if err != nil {
		return fmt.Errorf("%w: its fingerprint is %s, and the check with the trusted CA fails: %w",
			ErrFingerprint, got, err)
	}

	return nil
}

// VerifyByCA returns an error unless the server's trusted CA has issued a chain for the server's name.
func VerifyByCA(access fsm.ServerAccess, chain []*x509.Certificate) error {
	name := cmp.Or(access.TrustedCA.Name, fsm.HostOf(access.Address))
	if name == "" {
		return errors.New("the address has no host")
	}

	return pki.VerifyServer(chain, access.TrustedCA.PEM, name, time.Now())
}

// verify also accepts the certificate that is being installed.
func (c *Client) verify(chain []*x509.Certificate) error {
	next := c.NextFingerprint.Load()
	if next != nil && *next == pki.Fingerprint(chain[0]) {
		return nil
	}

	return verifyChain(c.Access, chain)
}

type ownHostKey struct{}

// AllowOwnHost returns a context in which [Dial] accepts names that resolve to a loopback address, as the
// host's own name does on Debian.
func AllowOwnHost(ctx context.Context) context.Context {
	return context.WithValue(ctx, ownHostKey{}, true)
}

// Dial connects to a server. Loopback addresses must be given explicitly, not by a name
// that resolves to one, except after [AllowOwnHost].
func Dial(ctx context.Context, network, address string) (net.Conn, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}

	named, err := netip.ParseAddr(host)
	isLoopback := err == nil && named.Unmap().IsLoopback()
	local := host == "localhost" || isLoopback || ctx.Value(ownHostKey{}) != nil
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

// Transport returns an HTTP transport that accepts only the server's certificates. It uses no proxy.
func Transport(access fsm.ServerAccess) *http.Transport {
	return newTransport(func(chain []*x509.Certificate) error { return verifyChain(access, chain) })
}

func newTransport(verify verifier) *http.Transport {
	return &http.Transport{
		DialContext:           Dial,
		TLSClientConfig:       verifiedTLS(verify),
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
	return ProbeBy(ctx, address, Dial)
}

// DialFunc connects to a server, like [Dial].
type DialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// ProbeBy is like [Probe], and connects with the given function.
func ProbeBy(ctx context.Context, address string, connect DialFunc) (Certificate, error) {
	u, err := url.Parse(address)
	if err != nil || u.Port() == "" || address != "https://"+u.Host {
		return Certificate{}, fmt.Errorf("%q is not of the form https://host:port", address)
	}

	ctx, cancel := context.WithTimeout(ctx, 3*dialTimeout)
	defer cancel()

	chain, err := presentedChain(ctx, u.Host, connect)
	if err != nil {
		return Certificate{}, err
	}

	cert := chain[0]
	shown := Certificate{
		Fingerprint: pki.Fingerprint(cert),
		Subject:     cert.Subject.String(),
		Issuer:      cert.Issuer.String(),
		NotAfter:    pki.FirstToEnd(cert, chain[1:]).NotAfter,
	}

	anonymous := NewClient(fsm.ServerAccess{Address: "https://" + u.Host, Fingerprint: shown.Fingerprint}, connect)
	defer anonymous.HTTP.CloseIdleConnections()

	info, err := anonymous.send(ctx, http.MethodGet, pathV1+"server/getInfo", nil, "", readResponse)
	if err == nil { // not all servers answer without a login
		shown.Release = info.Object().Text("release")
	}

	return shown, nil
}

// PresentedChain returns the certificates at host:port, without trusting them. It sends no request.
func PresentedChain(ctx context.Context, address string) ([]*x509.Certificate, error) {
	return presentedChain(ctx, address, Dial)
}

func presentedChain(ctx context.Context, address string, connect DialFunc) (chain []*x509.Certificate, err error) {
	conn, err := connect(ctx, "tcp", address)
	if err != nil {
		return nil, unreachableError(err)
	}

	config := verifiedTLS(func(presented []*x509.Certificate) error {
		chain = presented
		return nil
	})
	config.ServerName = fsm.HostOf(address)

	secure := tls.Client(conn, config)
	defer secure.Close()

	ctx, cancel := context.WithTimeout(ctx, 2*dialTimeout)
	defer cancel()

	// A port that demands a certificate from its clients ends the handshake after it has presented its own.
	err = secure.HandshakeContext(ctx)
	if len(chain) == 0 {
		return nil, unreachableError(err)
	}

	return chain, nil
}
