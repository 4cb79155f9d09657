package httpscert

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"bcm/agent"
	"bcm/fsm"
	"bcm/internal/dial"
	"bcm/pki"
)

// Selector selects the certificate for connections to a manager's HTTPS port. It is safe for
// concurrent use.
type Selector struct {
	cfg         Config
	current     atomic.Pointer[keyPair]
	installLock chan struct{} // semaphore for installations
}

// Config configures a [Selector].
type Config struct {
	Dir            string        // directory for the certificates, used only by the Selector
	DialAddress    string        // host:port under which the manager reaches its own HTTPS port
	AdvertisedHost string        // host under which clients are told to reach the manager
	PresentTimeout time.Duration // how long the port may take to present a new certificate; 0 means 10 seconds
}

// Files in the directory, each with a certificate chain and its key.
const (
	currentFile  = "current.pem"
	previousFile = "previous.pem"
)

const (
	presentTimeout = 10 * time.Second
	maxKeyPairSize = 256 << 10
)

// keyPair is a parsed certificate with its key.
type keyPair struct {
	cert tls.Certificate
	leaf *x509.Certificate
	pem  []byte
}

// Open loads the installed certificate, if there is one. After an error the returned Selector
// still works, without an additional certificate until one is installed.
func Open(cfg Config) (*Selector, error) {
	f := &Selector{cfg: cfg, installLock: make(chan struct{}, 1)}
	pemData, err := os.ReadFile(f.path(currentFile))
	if errors.Is(err, fs.ErrNotExist) {
		return f, nil
	}
	if err != nil {
		return f, err
	}

	p, err := parseKeyPair(pemData)
	if err != nil {
		return f, fmt.Errorf("%s: %w", f.path(currentFile), err)
	}

	f.current.Store(p)
	return f, nil
}

func (f *Selector) path(name string) string { return filepath.Join(f.cfg.Dir, name) }

func parseKeyPair(pemData []byte) (*keyPair, error) {
	if len(pemData) > maxKeyPairSize {
		return nil, fmt.Errorf("the certificate and its key have %d bytes, the limit is %d",
			len(pemData), maxKeyPairSize)
	}

	cert, err := tls.X509KeyPair(pemData, pemData)
	if err != nil {
		return nil, fmt.Errorf("the certificate and its key cannot be used: %w", err)
	}

	return &keyPair{cert, cert.Leaf, pemData}, nil
}

// Certificate returns the additional certificate if it is valid for the name or address that
// the client has connected to, otherwise nil; see [pki.Holder.HTTPSTLS].
func (f *Selector) Certificate(hello *tls.ClientHelloInfo) *tls.Certificate {
	p := f.current.Load()
	if p == nil || time.Now().After(p.leaf.NotAfter) || !f.validFor(p.leaf, hello) {
		return nil
	}
	return &p.cert
}

// validFor reports whether the certificate is valid for the client's request. Clients that
// connect to an IP address send no server name. They have used the local address of the
// connection or, behind NAT, the advertised one.
func (f *Selector) validFor(leaf *x509.Certificate, hello *tls.ClientHelloInfo) bool {
	if hello.ServerName != "" {
		return leaf.VerifyHostname(hello.ServerName) == nil
	}
	if net.ParseIP(f.cfg.AdvertisedHost) != nil && leaf.VerifyHostname(f.cfg.AdvertisedHost) == nil {
		return true
	}

	host, _, err := net.SplitHostPort(hello.Conn.LocalAddr().String())
	return err == nil && leaf.VerifyHostname(host) == nil
}

// Install makes the port present another certificate, checks that it does, and stores the
// certificate. After an error the port uses the previous one.
func (f *Selector) Install(ctx context.Context, p *fsm.KeyPair, progress func(fsm.Progress)) error {
	next, err := parseKeyPair(append([]byte(strings.TrimSpace(string(p.Certificate))+"\n"), p.Key...))
	if err != nil {
		return err
	}

	select {
	case f.installLock <- struct{}{}:
		defer func() { <-f.installLock }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}

	previous := f.current.Load()
	progress(fsm.Progress{Phase: "install", Item: currentFile})
	f.current.Store(next)
	progress(fsm.Progress{Phase: "check", Item: f.cfg.DialAddress})

	if err = f.checkPort(ctx, next.leaf); err == nil {
		err = f.save(next)
	}

	if err != nil {
		f.current.Store(previous)
		if previous == nil {
			return fmt.Errorf("%w; the port continues with the manager's own certificate", err)
		}

		return fmt.Errorf("%w; the port continues with the previous certificate, %s",
			err, pki.Fingerprint(previous.leaf))
	}

	return nil
}

// save writes the certificate to disk after backing up the previous one.
func (f *Selector) save(next *keyPair) error {
	if err := os.MkdirAll(f.cfg.Dir, 0o700); err != nil {
		return err
	}

	old, err := os.ReadFile(f.path(currentFile))
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err == nil && string(old) == string(next.pem): // the certificate remains from an interrupted attempt
	case err != nil:
		return err
	default:
		if err := agent.WriteFile(f.path(previousFile), old, 0o600); err != nil {
			return fmt.Errorf("the previous certificate cannot be backed up: %w", err)
		}
	}

	return agent.WriteFile(f.path(currentFile), next.pem, 0o600)
}

// checkPort connects to the port like a client and checks the certificate that it presents.
func (f *Selector) checkPort(ctx context.Context, want *x509.Certificate) error {
	timeout := f.cfg.PresentTimeout
	if timeout == 0 {
		timeout = presentTimeout
	}

	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	// The handshake proves that the port has the key. Whether clients trust the issuer doesn't
	// matter here.
	anyIssuer := &tls.Config{
		MinVersion:         tls.VersionTLS12,
		ServerName:         nameFor(want),
		InsecureSkipVerify: true, //nolint:gosec // the certificate is compared below
	}

	conn, err := dial.TLS(ctx, f.cfg.DialAddress, anyIssuer)
	if err != nil {
		return fmt.Errorf("the manager's port does not present the certificate: %w", err)
	}
	defer conn.Close()

	secure, ok := conn.(*tls.Conn)
	if !ok || len(secure.ConnectionState().PeerCertificates) == 0 {
		return errors.New("the manager's port presents no certificate")
	}
	if got := secure.ConnectionState().PeerCertificates[0]; !got.Equal(want) {
		return fmt.Errorf("the manager's port presents the certificate %s of %s instead of %s",
			pki.Fingerprint(got), got.Subject, pki.Fingerprint(want))
	}

	return nil
}

// nameFor returns a name or address for which the certificate is valid.
func nameFor(cert *x509.Certificate) string {
	if len(cert.DNSNames) > 0 {
		return strings.Replace(cert.DNSNames[0], "*.", "bcm.", 1)
	}
	if len(cert.IPAddresses) > 0 {
		return cert.IPAddresses[0].String()
	}

	return ""
}
