package pki

import (
	"crypto/x509"
	"encoding/pem"
	"testing"
	"time"
)

func TestRenewalCertificateMustBeValidNow(t *testing.T) {
	ca := newCA(t, "c1")
	h := holderOf(t, ca, Manager, "n1")

	for age, want := range map[time.Duration]bool{time.Hour: true, 23 * time.Hour: false, -time.Hour: false} {
		cert := forge(t, ca.signer, ca.key, func(c *x509.Certificate) {
			c.NotBefore = time.Now().Add(-age)
			c.NotAfter = c.NotBefore.Add(24 * time.Hour)
		})

		err := h.SetRenewalCertificate(pem.EncodeToMemory(&pem.Block{Type: pemCert, Bytes: cert.Certificate[0]}))
		got := h.HasRenewalCertificate()
		if err != nil || got != want {
			t.Errorf("at the age of %v: got %v and %v, want %v", age, got, err, want)
		}
	}
}
