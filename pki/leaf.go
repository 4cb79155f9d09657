package pki

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"time"
)

const (
	// AgentLifetime is how long an agent's certificate is valid. It is short because an agent that
	// no manager can reach is excluded by not renewing its certificate.
	AgentLifetime = 24 * time.Hour
	// ManagerLifetime is how long a manager's certificate is valid. It is longer, so that managers
	// can still connect to each other after a weekend without a majority.
	ManagerLifetime = 72 * time.Hour
	// Backdate is how long before its creation a certificate becomes valid, for nodes whose
	// clocks are slow.
	Backdate = 5 * time.Minute
)

// ErrKey is wrapped when a private key, a certificate or a certificate request is unreadable or
// not of the supported type (ECDSA on P-256).
var ErrKey = errors.New("unusable key or certificate")

const (
	pemKey  = "PRIVATE KEY"
	pemCSR  = "CERTIFICATE REQUEST"
	pemCert = "CERTIFICATE"
)

// NewKey generates a node's private key, as PKCS #8 in PEM. Call it on the node itself: the key
// must never leave it.
func NewKey() (keyPEM []byte, err error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("generate key: %w", err)
	}
	return encodeKey(key)
}

// NewCSR creates a certificate request, which proves that the requester has the key. The signer
// determines the node's identity. hosts are the names and addresses under which others reach
// the node; the signer can read them with [RequestedHosts].
func NewCSR(keyPEM []byte, hosts ...string) (csrPEM []byte, err error) {
	key, err := parseKey(keyPEM)
	if err != nil {
		return nil, err
	}

	var names x509.Certificate
	if err := addHosts(&names, hosts); err != nil {
		return nil, err
	}

	der, err := x509.CreateCertificateRequest(
		rand.Reader,
		&x509.CertificateRequest{DNSNames: names.DNSNames, IPAddresses: names.IPAddresses},
		key,
	)
	if err != nil {
		return nil, fmt.Errorf("create certificate request: %w", err)
	}

	return pem.EncodeToMemory(&pem.Block{Type: pemCSR, Bytes: der}), nil
}

// RequestedHosts returns the names and addresses in a certificate request. The error wraps
// [ErrKey].
func RequestedHosts(csrPEM []byte) ([]string, error) {
	der, err := decodeOnePEM(csrPEM, pemCSR)
	if err != nil {
		return nil, err
	}

	csr, err := x509.ParseCertificateRequest(der)
	if err != nil {
		return nil, fmt.Errorf("%w: certificate request: %w", ErrKey, err)
	}

	return hostsIn(&x509.Certificate{DNSNames: csr.DNSNames, IPAddresses: csr.IPAddresses}), nil
}

// RenewAt returns when to renew a certificate: after 50 % of its life for r = 0, and after 80 %
// for r = 1. Values outside of this range are limited to it. A random r for each certificate
// prevents nodes that joined together from renewing at the same time.
func RenewAt(notBefore, notAfter time.Time, r float64) time.Time {
	r = min(max(r, 0), 1)
	life := notAfter.Sub(notBefore)
	return notBefore.Add(time.Duration(float64(life) * (0.5 + 0.3*r)))
}

func encodeKey(key *ecdsa.PrivateKey) ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, fmt.Errorf("encode key: %w", err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: pemKey, Bytes: der}), nil
}

func parseKey(keyPEM []byte) (*ecdsa.PrivateKey, error) {
	der, err := decodeOnePEM(keyPEM, pemKey)
	if err != nil {
		return nil, err
	}

	parsed, err := x509.ParsePKCS8PrivateKey(der)
	if err != nil {
		return nil, fmt.Errorf("%w: private key: %w", ErrKey, err)
	}

	key, ok := parsed.(*ecdsa.PrivateKey)
	if !ok || key.Curve != elliptic.P256() {
		return nil, fmt.Errorf("%w: the private key is not ECDSA on P-256", ErrKey)
	}

	return key, nil
}

func parseCSR(csrPEM []byte) (*ecdsa.PublicKey, error) {
	der, err := decodeOnePEM(csrPEM, pemCSR)
	if err != nil {
		return nil, err
	}

	csr, err := x509.ParseCertificateRequest(der)
	if err != nil {
		return nil, fmt.Errorf("%w: certificate request: %w", ErrKey, err)
	}

	key, ok := csr.PublicKey.(*ecdsa.PublicKey)
	if !ok || key.Curve != elliptic.P256() {
		return nil, fmt.Errorf("%w: the requested key is not ECDSA on P-256", ErrKey)
	}
	if err := csr.CheckSignature(); err != nil {
		return nil, fmt.Errorf("%w: certificate request: %w", ErrKey, err)
	}

	return key, nil
}

// decodeOnePEM returns the content of a text with exactly one PEM block of a type.
func decodeOnePEM(text []byte, kind string) ([]byte, error) {
	blocks, err := decodeAllPEM(text, kind)
	if err != nil {
		return nil, err
	}
	if len(blocks) != 1 {
		return nil, fmt.Errorf("%w: %d PEM blocks %q instead of one", ErrKey, len(blocks), kind)
	}

	return blocks[0], nil
}

// decodeAllPEM returns the contents of all PEM blocks in a text, which must have the same type. It
// returns an error if a block is unreadable: a bundle without one of its certificates would be
// a different bundle.
func decodeAllPEM(text []byte, kind string) ([][]byte, error) {
	var blocks [][]byte
	begins := bytes.Count(text, []byte("-----BEGIN "))

	for {
		block, rest := pem.Decode(text)
		if block == nil {
			break
		}
		if block.Type != kind {
			return nil, fmt.Errorf("%w: PEM block %q instead of %q", ErrKey, block.Type, kind)
		}

		blocks = append(blocks, block.Bytes)
		text = rest
	}

	if len(blocks) == 0 {
		return nil, fmt.Errorf("%w: no PEM block %q", ErrKey, kind)
	}
	if len(blocks) != begins {
		return nil, fmt.Errorf("%w: %d of %d PEM blocks %q are damaged", ErrKey, begins-len(blocks), begins, kind)
	}

	return blocks, nil
}
