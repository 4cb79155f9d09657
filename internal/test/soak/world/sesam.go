package world

import (
	"crypto/sha256"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"time"

	"bcm/pki"
)

// GiveCertificate gives a SEP sesam server a certificate, which it keeps over restarts. It returns the
// fingerprint.
func (m *Machine) GiveCertificate() (fingerprint [sha256.Size]byte, err error) {
	ca, err := pki.NewCA(m.Name, time.Now())
	if err != nil {
		return fingerprint, err
	}

	pair, err := ca.NewPair([]string{m.Address}, time.Now(), 5*365*24*time.Hour)
	if err != nil {
		return fingerprint, err
	}

	dir := filepath.Join(m.DataDir, "ini", "ssl")
	certificate, _ := pem.Decode(pair.CertPEM)

	return sha256.Sum256(certificate.Bytes), errors.Join(os.MkdirAll(dir, 0o700),
		os.WriteFile(filepath.Join(dir, "sesam.https.crt"), pair.CertPEM, 0o600),
		os.WriteFile(filepath.Join(dir, "sesam.https.key"), pair.KeyPEM(), 0o600))
}
