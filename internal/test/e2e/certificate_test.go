package e2e

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/cmd/bcm/bcmtest"
	"bcm/pki"
)

// shownCertificate is a certificate as the API returns it.
type shownCertificate struct{ ID, Status, Fingerprint, Error string }

// awaitCertificateStatus waits until a certificate has the status.
func (g *testGrid) awaitCertificateStatus(id, status string) (c shownCertificate) {
	g.t.Helper()
	g.eventually("certificate "+id+" is "+status, func() error {
		if err := g.call(http.MethodGet, "/v1/certificates/"+id, nil, &c); err != nil {
			return err
		}
		if c.Status != status {
			return fmt.Errorf("it is %s: %s", c.Status, c.Error)
		}

		return nil
	})

	return c
}

// presentedFingerprint returns the fingerprint of the certificate that a server presents for a host
// name.
func presentedFingerprint(t *testing.T, address, name string) string {
	t.Helper()
	u, err := url.Parse(address)
	check(t, err)

	// the test inspects the certificate itself
	conn, err := tls.Dial("tcp", u.Host, &tls.Config{ServerName: name, InsecureSkipVerify: true})
	check(t, err)
	defer conn.Close()

	return pki.Fingerprint(conn.ConnectionState().PeerCertificates[0])
}

// testManagerCertificate installs a certificate of a foreign CA on each manager, for its
// own host name only. It survives a restart after SIGKILL.
func testManagerCertificate(t *testing.T, g *testGrid, _ string) {
	const name = "backup.example.org"
	foreign, err := pki.NewCA("foreign", time.Now())
	check(t, err)
	pair, err := foreign.NewPair([]string{name}, time.Now(), time.Hour)
	check(t, err)
	dir := t.TempDir()
	cert := bcmtest.WriteFile(t, filepath.Join(dir, "chain.pem"), string(pair.CertPEM)+string(foreign.CertPEM()))

	key := bcmtest.WriteFile(t, filepath.Join(dir, "key.pem"), string(pair.KeyPEM()))
	for _, m := range g.file.Managers {
		if out, err := g.run("cert", "import", m.Name, "--cert", cert, "--key", key); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		if presentedFingerprint(t, m.URL, name) != pair.Fingerprint() ||
			presentedFingerprint(t, m.URL, "") == pair.Fingerprint() {
			t.Errorf("%s has another certificate for the name, or uses this one for all names", m.Name)
		}
	}

	g.kill("manager-2")
	g.restart("manager-2")
	if got := presentedFingerprint(t, g.member("manager-2").URL, name); got != pair.Fingerprint() {
		t.Errorf("after the restart it presents %s", got)
	}

	log, err := os.ReadFile(filepath.Join(g.dir, "manager-2", "log"))
	check(t, err)
	if strings.Contains(string(log), "PRIVATE KEY") {
		t.Error("the log contains the private key")
	}
}

// testServerCertificate has an agent install certificates on its host's server: one
// successfully, one that the server rejects, and one during which the agent is killed.
func testServerCertificate(t *testing.T, g *testGrid, _ string) {
	const server, host = "sesam-1", "sesam-1-host"
	dir, at := t.TempDir(), filepath.Join(g.dir, server)
	broken := filepath.Join(dir, "broken")
	slow := filepath.Join(dir, "slow")
	begun := filepath.Join(dir, "begun")

	reload := bcmtest.WriteFile(t, filepath.Join(dir, "reload.sh"), fmt.Sprintf(`rm %s 2>/dev/null && exit 1
if [ -e %s ]; then touch %s; while [ -e %s ]; do sleep 0.05; done; fi
exec %s reload --data-dir %s
`, broken, slow, begun, slow, filepath.Join(filepath.Dir(g.bin), "sesamsim"), at))

	config := bcmtest.WriteFile(
		t,
		filepath.Join(dir, "bcm.yaml"),
		fmt.Sprintf("sesam:\n  ini_dir: %s\n  reload: [sh, %s]\n", filepath.Join(at, "ini"), reload),
	)

	words := []string{
		"--config",
		config,
		"--data-dir",
		filepath.Join(dir, "agent"),
		"--name",
		host,
		"--roles",
		"sesam-server",
		"--listen-metrics",
		g.host + ":0",
	}

	stop := g.agent(append(words, "--join",
		g.token(1, "sesam-server")+","+strings.TrimPrefix(g.file.Managers[0].URL, "https://"))...)
	g.statusOf(host, "online")
	g.mustCall(http.MethodPatch, "/v1/nodes/"+server, object{"via": host}, nil)
	var first shownCertificate
	g.eventually("the server accepts certificates", func() error {
		return g.call(http.MethodPost, "/v1/certificates", object{"node": server}, &first)
	})

	served := func(id string) string {
		t.Helper()
		c := g.awaitCertificateStatus(id, "active")
		is, err := rest.Probe(t.Context(), g.file.Sesam[0].URL)
		check(t, err)

		if is.Fingerprint != c.Fingerprint {
			t.Errorf("it presents %s, not %s", is.Fingerprint, c.Fingerprint)
		}

		var n struct {
			Status string
			Server struct{ Fingerprint string }
		}

		g.eventually("the managers trust it", func() error {
			if err := g.call(http.MethodGet, "/v1/nodes/"+server, nil, &n); err != nil {
				return err
			}
			if n.Status != "online" || n.Server.Fingerprint != c.Fingerprint {
				return fmt.Errorf("it is %+v", n)
			}

			return nil
		})

		g.eventually("the proxy still works", func() error {
			var users any
			return g.call(http.MethodGet, "/v1/nodes/"+server+"/proxy/sep/api/v2/users", nil, &users)
		})

		return c.Fingerprint
	}

	is := served(first.ID)
	for _, name := range []string{"sesam.https.crt", "sesam.https.key"} {
		info, err := os.Stat(filepath.Join(at, "ini", "ssl", name))
		if err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: %v, %v", name, info, err)
		}
	}

	bcmtest.WriteFile(t, broken, "")
	out, err := g.run("cert", "rotate", first.ID)
	if err == nil || !strings.Contains(out, "the old certificate was restored and is in use") {
		t.Errorf("a rejected certificate: %v, %s", err, out)
	}
	if got := served(first.ID); got != is {
		t.Errorf("afterwards it presents %s", got)
	}

	bcmtest.WriteFile(t, slow, "")
	var second shownCertificate
	g.mustCall(http.MethodPost, "/v1/certificates/"+first.ID+"/rotate", nil, &second)
	g.eventually("the installation has started", func() error {
		_, err := os.Stat(begun)
		return err
	})

	stop(syscall.SIGKILL)
	check(t, os.Remove(slow))
	stop = g.agent(words...)

	if got := served(second.ID); got == is {
		t.Error("after the agent was killed, the certificate was not installed")
	}

	g.mustCall(http.MethodPatch, "/v1/nodes/"+server, object{"via": ""}, nil)
	stop(syscall.SIGTERM)
	g.eventually("the agent is gone", func() error {
		if err := g.call(http.MethodDelete, "/v1/nodes/"+host+"?force=true", nil, nil); err != nil {
			p, ok := errors.AsType[*problem](err)
			if ok && p.Status == http.StatusNotFound {
				return nil
			}
			return err
		}

		return nil
	})
}
