package pkitest

import (
	"crypto/x509"
	"encoding/pem"
	"testing"
	"time"

	"bcm/pki"
)

// Request returns a new private key and a request for its certificate, both in PEM.
func Request(t testing.TB) (key, csr []byte) {
	t.Helper()
	key, err := pki.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	if csr, err = pki.NewCSR(key); err != nil {
		t.Fatal(err)
	}

	return key, csr
}

// Holder returns a node of the CA's cluster with a new certificate, which is valid from now on.
func Holder(t testing.TB, ca *pki.CA, now time.Time, kind pki.Kind, id string, roles ...string) *pki.Holder {
	t.Helper()
	h := new(pki.Holder)
	certify(t, h, ca, now, pki.Identity{
		Cluster: ca.Cluster(),
		Kind:    kind,
		ID:      id,
		Roles:   roles,
	})

	return h
}

// MoveTo gives a node a certificate of another CA, and makes it trust only that one.
func MoveTo(t testing.TB, h *pki.Holder, ca *pki.CA) {
	t.Helper()
	certify(t, h, ca, time.Now(), h.Identity())
}

func certify(t testing.TB, h *pki.Holder, ca *pki.CA, now time.Time, id pki.Identity) {
	t.Helper()
	key, csr := Request(t)
	cert, err := ca.Sign(csr, id, nil, now, pki.ManagerLifetime)
	if err != nil {
		t.Fatal(err)
	}
	if err := h.Set(cert, key, ca.CertPEM()); err != nil {
		t.Fatal(err)
	}
}

// Leaf returns the first certificate in a PEM text.
func Leaf(t testing.TB, text []byte) *x509.Certificate {
	t.Helper()
	block, _ := pem.Decode(text)
	if block == nil {
		t.Fatalf("not PEM: %q", text)
	}

	cert, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}

	return cert
}
