package pki

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// HTTPSLifetime is how long an HTTPS certificate from the cluster's authority is valid. It is long
// enough for a server to outlast an outage of the cluster.
const HTTPSLifetime = 90 * 24 * time.Hour

var (
	// ErrChain is wrapped when a certificate chain is unsuitable for HTTPS. The text says what
	// is wrong and what to do.
	ErrChain = errors.New("unusable certificate")
	// ErrPairKey is wrapped when a private key is unusable or does not match the certificate.
	ErrPairKey = errors.New("unusable private key")
)

// Pair contains the certificates and the private key with which a server serves HTTPS. The
// server's own certificate comes first. A Pair never prints the key.
type Pair struct {
	Leaf    *x509.Certificate
	CertPEM []byte
	keyPEM  []byte
}

// KeyPEM returns the private key. Store it only encrypted.
func (p Pair) KeyPEM() []byte { return slices.Clone(p.keyPEM) }

// Fingerprint returns the SHA-256 of the server's own certificate, in lower-case hex.
func (p Pair) Fingerprint() string { return Fingerprint(p.Leaf) }

// Fingerprint returns the SHA-256 of a certificate, in lower-case hex. It identifies
// certificates that no known authority has signed.
func Fingerprint(cert *x509.Certificate) string {
	sum := sha256.Sum256(cert.Raw)
	return hex.EncodeToString(sum[:])
}

// KeyDigest returns the SHA-256 of a public key (RawSubjectPublicKeyInfo). The state compares
// it to find out whether two certificates or requests have the same key.
func KeyDigest(public []byte) []byte {
	sum := sha256.Sum256(public)
	return sum[:]
}

// Format prints the subject and no key, whatever the verb.
func (p Pair) Format(out fmt.State, _ rune) {
	_, _ = fmt.Fprintf(out, "pair of %s", p.Leaf.Subject)
}

// Hosts returns the names and addresses for which the certificate is valid.
func (p Pair) Hosts() []string { return hostsIn(p.Leaf) }

func hostsIn(cert *x509.Certificate) []string {
	hosts := slices.Clone(cert.DNSNames)
	for _, ip := range cert.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	return hosts
}

// NewPair creates a key and a certificate with which a server serves HTTPS under the given
// names and addresses. The certificate contains no node, so nobody can use it to connect as a
// member. The error wraps [ErrIdentity] or [ErrKey].
func (ca *CA) NewPair(hosts []string, now time.Time, life time.Duration) (Pair, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return Pair{}, fmt.Errorf("generate key: %w", err)
	}

	template := &x509.Certificate{
		NotBefore:             now.Add(-Backdate),
		NotAfter:              now.Add(life),
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		BasicConstraintsValid: true,
	}
	if err := addHosts(template, hosts); err != nil {
		return Pair{}, err
	}
	if len(hosts) == 0 {
		return Pair{}, fmt.Errorf("%w: the certificate needs at least one name or address", ErrIdentity)
	}

	template.Subject = pkix.Name{CommonName: hosts[0]} // shown to people only
	if len(hosts[0]) > 64 {
		template.Subject = pkix.Name{}
	}

	der, err := ca.issue(template, key.Public(), now, life)
	if err != nil {
		return Pair{}, err
	}

	keyPEM, err := encodeKey(key)
	if err != nil {
		return Pair{}, err
	}

	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		return Pair{}, fmt.Errorf("%w: %w", ErrKey, err)
	}

	return Pair{
		Leaf:    leaf,
		CertPEM: encodeCert(der),
		keyPEM:  keyPEM,
	}, nil
}

// ParsePair reads an imported pair for a server that is reached under host. If host is empty,
// the certificate may be for any name. ParsePair sorts the chain. It refuses unreadable input, a
// chain with a gap, a certificate that is not valid now, not for the host or not for servers, and
// a key that does not match. Any authority may have signed the chain. The error wraps [ErrChain]
// or [ErrPairKey] and never contains the key.
func ParsePair(certPEM, keyPEM []byte, host string, now time.Time) (Pair, error) {
	chain, err := parseChain(certPEM)
	if err != nil {
		return Pair{}, err
	}
	if err := checkLeaf(chain, host, now); err != nil {
		return Pair{}, err
	}

	p := Pair{Leaf: chain[0], CertPEM: encodeBundle(chain)}
	if p.keyPEM, err = keyOfLeaf(p.Leaf, keyPEM); err != nil {
		return Pair{}, err
	}

	return p, nil
}

// CertHosts returns the names and addresses for which the first certificate of a chain is
// valid. The error wraps [ErrChain].
func CertHosts(certPEM []byte) ([]string, error) {
	chain, err := parseChain(certPEM)
	if err != nil {
		return nil, err
	}
	return hostsIn(chain[0]), nil
}

// HasDNSName reports whether the first certificate of a chain is valid for at least one DNS name.
func HasDNSName(certPEM []byte) bool {
	chain, err := parseChain(certPEM)
	return err == nil && len(chain[0].DNSNames) > 0
}

// checkLeaf returns an error if a server cannot use the chain for the host now.
func checkLeaf(chain []*x509.Certificate, host string, now time.Time) error {
	leaf := chain[0]
	if leaf.IsCA && len(chain) > 1 {
		return fmt.Errorf("%w: it contains only certificates of authorities, such as %s; add the server's own",
			ErrChain, leaf.Subject)
	}

	for i, cert := range chain {
		if now.After(cert.NotAfter) {
			return fmt.Errorf("%w: certificate %d (%s) expired at %s",
				ErrChain, i+1, cert.Subject, cert.NotAfter.UTC().Format(time.RFC3339))
		}
		if now.Before(cert.NotBefore) {
			return fmt.Errorf("%w: certificate %d (%s) becomes valid only at %s",
				ErrChain, i+1, cert.Subject, cert.NotBefore.UTC().Format(time.RFC3339))
		}
	}

	if host == "" && len(hostsIn(leaf)) > 0 { // a wildcard matches names below it
		host = strings.Replace(hostsIn(leaf)[0], "*.", "x.", 1)
	}
	if err := leaf.VerifyHostname(host); err != nil {
		return fmt.Errorf("%w: it is valid for %s, but the server is reached as %s",
			ErrChain, namesOrNone(strings.Join(hostsIn(leaf), ", ")), host)
	}

	serves := func(u x509.ExtKeyUsage) bool { return u == x509.ExtKeyUsageServerAuth || u == x509.ExtKeyUsageAny }
	if len(leaf.ExtKeyUsage)+len(leaf.UnknownExtKeyUsage) > 0 && !slices.ContainsFunc(leaf.ExtKeyUsage, serves) {
		return fmt.Errorf("%w: its extended key usage does not allow use by a server", ErrChain)
	}

	return nil
}

func namesOrNone(s string) string {
	if s == "" {
		return "no name at all (subject alternative names)"
	}
	return s
}

// keyOfLeaf returns the private key of a certificate, without other text around it.
func keyOfLeaf(leaf *x509.Certificate, keyPEM []byte) ([]byte, error) {
	var keys []*pem.Block
	for rest := keyPEM; ; {
		var block *pem.Block
		if block, rest = pem.Decode(rest); block == nil {
			break
		}
		if strings.HasSuffix(block.Type, pemKey) {
			keys = append(keys, block)
		}
	}

	switch {
	case len(keys) == 0:
		return nil, fmt.Errorf("%w: it contains no PEM block of a private key", ErrPairKey)
	case len(keys) > 1:
		return nil, fmt.Errorf("%w: it contains %d private keys instead of one", ErrPairKey, len(keys))
	case strings.HasPrefix(keys[0].Type, "ENCRYPTED") || keys[0].Headers["DEK-Info"] != "":
		return nil, fmt.Errorf("%w: it is protected by a passphrase; remove that first: openssl pkey -in FILE",
			ErrPairKey)
	}

	key := parseAnyKey(keys[0].Bytes)
	if key == nil {
		return nil, fmt.Errorf("%w: it is neither in PKCS #8 nor in PKCS #1 or SEC 1 format", ErrPairKey)
	}

	public, ok := key.Public().(interface{ Equal(x crypto.PublicKey) bool })
	if !ok || !public.Equal(leaf.PublicKey) {
		return nil, fmt.Errorf("%w: it does not belong to the certificate of %s", ErrPairKey, leaf.Subject)
	}

	return pem.EncodeToMemory(keys[0]), nil
}

// parseAnyKey reads a private key in any of the usual formats. It returns nil if the format is
// unknown.
func parseAnyKey(der []byte) crypto.Signer {
	if key, err := x509.ParsePKCS8PrivateKey(der); err == nil {
		signer, _ := key.(crypto.Signer)
		return signer
	}

	if key, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return key
	}
	if key, err := x509.ParseECPrivateKey(der); err == nil {
		return key
	}

	return nil
}
