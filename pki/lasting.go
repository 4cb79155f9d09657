package pki

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"errors"
	"strings"
	"time"
)

// A lasting token, which users know as a secret, may be older than its cluster and outlives the cluster's authority.
// So it pins a key of its own, the proof key. Only managers have the private half.

// ErrSecret is returned when the manager of a running cluster doesn't know a lasting token.
var ErrSecret = errors.New("its cluster doesn't know this secret; use the one that was made for that cluster")

var errOtherProof = errors.New("it has another secret, or no leader to ask about this one; " +
	"all hosts need secrets from the same run of bcm secrets create")

// lastingDomain follows the id of a token in the server name with which a node asks for the token's proof key.
const lastingDomain = ".secret.bcm.internal"

// NewManagerSecret returns a lasting token for managers.
func NewManagerSecret() Token {
	t := NewToken(true, "")
	return t.WithProofKey(t.ProofKey())
}

// WithProofKey returns the token as a lasting one that pins a key.
func (t Token) WithProofKey(key Key) Token {
	t.Lasting, t.Pin = true, hex.EncodeToString(ed25519.NewKeyFromSeed(key[:])[ed25519.SeedSize:])
	return t
}

// Derive returns a key for a purpose. It reveals neither the token nor the keys for other purposes.
func (t Token) Derive(purpose string) Key {
	mac := hmac.New(sha256.New, []byte(t.Secret))
	mac.Write([]byte(t.ID + "/" + purpose))
	return Key(mac.Sum(nil))
}

// ProofKey returns the key that a lasting token for managers pins.
func (t Token) ProofKey() Key { return t.Derive("proof") }

// ForAgents derives a lasting token for agents from one for managers.
func (t Token) ForAgents(name string) Token {
	id, secret := t.Derive("id/"+name), t.Derive("secret/"+name)
	t.Manager = false
	t.ID, t.Secret = base32Lower.EncodeToString(id[:idBytes]), base32Lower.EncodeToString(secret[:])
	return t
}

// AdminPassword derives the first administrator's password from a lasting token for managers.
func (t Token) AdminPassword() string {
	key := t.Derive("password")
	return base32Lower.EncodeToString(key[:idBytes])
}

// Passphrase derives the first passphrase for the copies of the state from a lasting token for managers. Its prefix
// lets restores and downloads recognise it.
func (t Token) Passphrase() string {
	key := t.Derive("passphrase")
	return "bcmp_" + base32Lower.EncodeToString(key[:])
}

// ClientTLS returns a configuration whose handshake succeeds only with a manager to whom the token may be sent.
func (t Token) ClientTLS() *tls.Config {
	if !t.Lasting {
		return PinnedTLS(t.Pin, nil)
	}

	return &tls.Config{
		MinVersion:         tls.VersionTLS13,
		ServerName:         t.ID + lastingDomain,
		InsecureSkipVerify: true, // VerifyConnection compares the key, which the handshake proves
		VerifyConnection: func(state tls.ConnectionState) error {
			key, isProof := state.PeerCertificates[0].PublicKey.(ed25519.PublicKey)
			switch {
			case !isProof:
				return ErrSecret
			case hex.EncodeToString(key) != t.Pin:
				return errOtherProof
			}

			return nil
		},
	}
}

// RequestedToken returns the id of the lasting token for whose proof key a client asks.
func RequestedToken(serverName string) (id string, ok bool) {
	return strings.CutSuffix(serverName, lastingDomain)
}

const proofName = "bcm manager"

// IsProofCertificate reports whether a certificate looks like one of [ProofCertificate]. It verifies nothing.
func IsProofCertificate(cert *x509.Certificate) bool {
	return cert.PublicKeyAlgorithm == x509.Ed25519 && cert.Issuer.CommonName == proofName
}

// ProofCertificate returns the certificate with which a manager shows that it has a proof key.
func ProofCertificate(key Key) (*tls.Certificate, error) {
	private := ed25519.NewKeyFromSeed(key[:])
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: proofName},
		NotBefore: time.Now().Add(-Backdate),
		NotAfter:  time.Now().Add(caLifetime),
	}

	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}, err
}

// SealProofKey encrypts the proof key of the token with that id for the state.
func SealProofKey(cluster Key, id string, key Key) []byte { return Seal(cluster, "token/"+id, key[:]) }

// OpenProofKey reverses [SealProofKey].
func OpenProofKey(cluster Key, id string, sealed []byte) (key Key, err error) {
	plain, err := Open(cluster, "token/"+id, sealed)
	copy(key[:], plain)
	return key, err
}
