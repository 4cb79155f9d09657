package pkitest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"testing"
	"time"
)

// Signed is a certificate of a company's own PKI, with its key.
type Signed struct {
	Cert   *x509.Certificate
	PEM    string
	KeyPEM string

	key *ecdsa.PrivateKey
}

// Authority returns a CA that parent has signed, or a root if parent is nil.
func Authority(t testing.TB, parent *Signed, name string, end time.Time) *Signed {
	t.Helper()

	return sign(t, parent, &x509.Certificate{
		Subject:               pkix.Name{CommonName: name},
		NotAfter:              end,
		IsCA:                  true,
		BasicConstraintsValid: true,
		KeyUsage:              x509.KeyUsageCertSign,
	})
}

// Server returns the certificate of a server. It may end after its CA.
func Server(t testing.TB, ca *Signed, name string, end time.Time) *Signed {
	t.Helper()
	return sign(t, ca, &x509.Certificate{Subject: pkix.Name{CommonName: name}, DNSNames: []string{name}, NotAfter: end})
}

func sign(t testing.TB, parent *Signed, template *x509.Certificate) *Signed {
	t.Helper()

	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	if parent == nil {
		parent = &Signed{Cert: template, key: key}
	}

	template.NotBefore = time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)
	der, err := x509.CreateCertificate(rand.Reader, template, parent.Cert, key.Public(), parent.key)
	if err != nil {
		t.Fatal(err)
	}

	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}

	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	keyText := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER})

	return &Signed{
		Cert:   Leaf(t, text),
		PEM:    string(text),
		KeyPEM: string(keyText),
		key:    key,
	}
}
