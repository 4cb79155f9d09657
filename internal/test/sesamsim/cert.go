package sesamsim

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
)

// CertificateLoader finds certificates and holds the one in use. If there is none, it creates one, so the
// fingerprint changes with each start.
type CertificateLoader struct {
	Name      string                                // in self-signed certificates
	Locations func() ([]CertificateLocation, error) // in order; evaluated for each search
	Log       hclog.Logger
	NoSpare   bool // an unusable certificate prevents the start
	current   atomic.Pointer[tls.Certificate]
}

// CertificateLocation is a possible location of a certificate and key.
type CertificateLocation struct {
	Certificate, Key string
	Required         bool // the files have to exist
}

// Start loads the first certificate. If it is unusable, Start logs that and uses a self-signed one,
// so that the server runs and clients notice the change. Assumption: a real server does the same.
func (p *CertificateLoader) Start() error {
	c, err := p.find()
	if err != nil && p.NoSpare {
		return fmt.Errorf("the certificate cannot be used: %w", err)
	}
	if err != nil {
		p.Log.Error("the certificate cannot be used; serving a self-signed one", "err", err)
	}

	return p.activate(c)
}

// Reload searches for a certificate again. If it is unusable, the current one stays in use.
func (p *CertificateLoader) Reload() error {
	c, err := p.find()
	if err != nil {
		return err
	}
	return p.activate(c)
}

// activate puts a certificate into service; nil stands for a new self-signed one.
func (p *CertificateLoader) activate(c *tls.Certificate) error {
	if c == nil {
		var err error
		if c, err = SelfSigned(p.Name); err != nil {
			return err
		}
	}

	p.current.Store(c)
	p.Log.Info("certificate in service", "fingerprint", Fingerprint(c))
	return nil
}

// Fingerprint returns the SHA-256 of the certificate in use.
func (p *CertificateLoader) Fingerprint() string { return Fingerprint(p.current.Load()) }

// Fingerprint returns the SHA-256 of a certificate.
func Fingerprint(c *tls.Certificate) string {
	sum := sha256.Sum256(c.Certificate[0])
	return hex.EncodeToString(sum[:])
}

// find returns the first certificate found, or nil.
func (p *CertificateLoader) find() (*tls.Certificate, error) {
	locations, err := p.Locations()
	if err != nil {
		return nil, err
	}

	for _, location := range locations {
		c, err := location.read()
		if errors.Is(err, fs.ErrNotExist) && !location.Required {
			continue
		}
		if err != nil {
			return nil, err
		}

		p.Log.Info("certificate found", "file", location.Certificate)
		return c, nil
	}

	return nil, nil
}

// read loads a certificate and key. The error is fs.ErrNotExist only if both files are missing.
func (location CertificateLocation) read() (*tls.Certificate, error) {
	cert, errCert := os.ReadFile(location.Certificate)
	key, errKey := os.ReadFile(location.Key)
	if err := errors.Join(errCert, errKey); err != nil {
		if errors.Is(errCert, fs.ErrNotExist) && errors.Is(errKey, fs.ErrNotExist) {
			return nil, fmt.Errorf("%s: %w", location.Certificate, fs.ErrNotExist)
		}

		//nolint:errorlint // not wrapped, because a lone file must not count as missing
		return nil, fmt.Errorf("the certificate or its key is missing: %v", err)
	}

	c, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", location.Certificate, err)
	}

	return &c, nil
}

// SelfSigned creates a self-signed certificate.
func SelfSigned(name string) (*tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}

	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 120))
	if err != nil {
		return nil, err
	}

	subject := pkix.Name{CommonName: name, Organization: []string{"SEP sesam simulator"}}
	c := &x509.Certificate{
		SerialNumber: serial,
		Subject:      subject,
		NotBefore:    time.Now().Add(-time.Hour),
		NotAfter:     time.Now().AddDate(1, 0, 0),
		KeyUsage:     x509.KeyUsageDigitalSignature,
		ExtKeyUsage:  []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		DNSNames:     []string{"localhost"},
		IPAddresses:  []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback},

		BasicConstraintsValid: true,
	}

	der, err := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
	if err != nil {
		return nil, err
	}

	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, nil
}

// TLS returns a TLS configuration that always uses the current certificate.
func (p *CertificateLoader) TLS() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS12,
		NextProtos: []string{"http/1.1"},
		// A resumed session would keep presenting the old certificate.
		SessionTicketsDisabled: true,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			return p.current.Load(), nil
		},
	}
}
