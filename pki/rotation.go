package pki

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"
)

// SetRenewalCertificate sets another certificate for the node's key, which [Holder.RenewalTLS] shows. nil
// removes it. The error wraps [ErrKey].
func (h *Holder) SetRenewalCertificate(certPEM []byte) error {
	if certPEM == nil {
		h.renewal.Store(nil)
		return nil
	}

	der, err := decodeOnePEM(certPEM, pemCert)
	if err != nil {
		return err
	}

	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		return fmt.Errorf("%w: certificate: %w", ErrKey, err)
	}

	own := h.current.Load().cert
	h.renewal.Store(&tls.Certificate{Certificate: [][]byte{der}, PrivateKey: own.PrivateKey, Leaf: leaf})

	return nil
}

// HasRenewalCertificate reports whether that certificate is valid, and not due for renewal itself. One that
// was signed while the clock was ahead is not valid yet.
func (h *Holder) HasRenewalCertificate() bool {
	c, now := h.renewal.Load(), time.Now()
	return c != nil && !now.Before(c.Leaf.NotBefore) && now.Before(RenewAt(c.Leaf.NotBefore, c.Leaf.NotAfter, 0))
}

// HasRootOf reports whether the bundle still has the root of a certificate that was verified earlier.
func (h *Holder) HasRootOf(verified *x509.Certificate) bool {
	return slices.ContainsFunc(h.current.Load().bundle, func(root *x509.Certificate) bool {
		return bytes.Equal(root.SubjectKeyId, verified.AuthorityKeyId)
	})
}

// ErrFormerCA means that a connection was made under a root that is no longer trusted.
var ErrFormerCA = errors.New("its certificate is of a former CA")

// PeerID returns the ID of the node at the other end of a connection, as long as its root is trusted.
func (h *Holder) PeerID(verified tls.ConnectionState) (string, error) {
	id, err := PeerOf(verified)
	if err == nil && !h.HasRootOf(verified.PeerCertificates[0]) {
		return "", ErrFormerCA
	}

	return id.ID, err
}
