package pki

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"
	"time"
)

// ErrSignature is wrapped when a signature is not valid for the text and the expected authority.
var ErrSignature = errors.New("invalid signature")

// Sign signs a text with the key of the current certificate. It returns the certificate, too,
// in DER. Anybody with the cluster's bundle can verify both, also after the certificate has
// expired.
func (h *Holder) Sign(text []byte) (signature, certificate []byte, err error) {
	current := h.current.Load()
	if current == nil {
		return nil, nil, ErrNoIdentity
	}

	key, ok := current.cert.PrivateKey.(crypto.Signer)
	if !ok {
		return nil, nil, fmt.Errorf("%w: it cannot sign", ErrKey)
	}

	sum := sha256.Sum256(text)
	signature, err = key.Sign(rand.Reader, sum[:], crypto.SHA256)
	return signature, current.cert.Leaf.Raw, err
}

// VerifySignature returns the identity that signed a text. The authority in bundlePEM must have
// issued the certificate, which must have been valid at the given time. The error wraps
// [ErrSignature].
func VerifySignature(bundlePEM, certificate, text, signature []byte, at time.Time) (Identity, error) {
	bundle, err := parseBundle(bundlePEM)
	if err != nil {
		return Identity{}, fmt.Errorf("%w: %w", ErrSignature, err)
	}

	leaf, err := x509.ParseCertificate(certificate)
	if err != nil {
		return Identity{}, fmt.Errorf("%w: certificate: %w", ErrSignature, err)
	}

	usages := []x509.ExtKeyUsage{x509.ExtKeyUsageAny}
	_, err = leaf.Verify(x509.VerifyOptions{
		Roots:       poolOf(bundle),
		CurrentTime: at,
		KeyUsages:   usages,
	})
	if err != nil {
		return Identity{}, fmt.Errorf("%w: certificate: %w", ErrSignature, err)
	}

	key, ok := leaf.PublicKey.(*ecdsa.PublicKey)
	sum := sha256.Sum256(text)
	if !ok || !ecdsa.VerifyASN1(key, sum[:], signature) {
		return Identity{}, fmt.Errorf("%w: it does not match the text", ErrSignature)
	}

	return IdentityOf(leaf)
}
