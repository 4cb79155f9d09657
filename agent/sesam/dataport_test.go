package sesam_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"bcm/agent/sesam"
	"bcm/fsm"
	"bcm/fsm/dispatch"
	"bcm/internal/test/testenv"
	"bcm/pki"
	"bcm/pki/pkitest"
)

// The agent's configuration names files that the data port doesn't use.
func TestCertificateInWrongFiles(t *testing.T) {
	t.Parallel()

	dir, port := t.TempDir(), testenv.ReservePort(t, "127.0.0.1")
	files := sesam.Files{
		Cert:   filepath.Join(dir, "crt"),
		Key:    filepath.Join(dir, "key"),
		CA:     filepath.Join(dir, "ca"),
		Reload: []string{"true"},
	}
	if err := os.WriteFile(files.CA, []byte("old CA"), 0o600); err != nil {
		t.Fatal(err)
	}

	c := newClusterOn(t, sesam.Host{IniDir: t.TempDir(), DataPort: files, PresentTimeout: time.Millisecond})
	c.add("v1", startServer(t, "--data-listen", port.String()))
	s, _ := c.view().Servers.Get("v1")
	access := dispatch.ServerAccess(c.view(), s)
	access.Password, access.DataPort = "sesam", int(port.Port())

	cert := pkitest.Server(t, nil, "data", time.Now().Add(time.Hour))
	order := fsm.Order{Kind: fsm.CertifyOrder, Servers: []fsm.ServerAccess{access}, Pair: &fsm.KeyPair{
		Port:        fsm.DataPort,
		Fingerprint: pki.Fingerprint(cert.Cert),
		Certificate: []byte(cert.PEM),
		Key:         cert.KeyPEM,
		CA:          []byte("new CA"),
	}}

	_, err := c.role.Do(t.Context(), order, func(fsm.Progress) {})
	if err == nil || !strings.Contains(err.Error(), "did not present") {
		t.Errorf("got %v, want a failed check", err)
	}

	left, err := os.ReadDir(dir)
	if err != nil || len(left) != 1 {
		t.Errorf("got %v and %v, want only the file of the CA", left, err)
	}

	ca, err := os.ReadFile(files.CA)
	if err != nil || string(ca) != "old CA" {
		t.Errorf("got %q and %v, want the old CA", ca, err)
	}
}
