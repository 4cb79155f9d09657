package e2e

import (
	"fmt"
	"os"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/internal/test/testenv"
	"bcm/pki"
	"bcm/pki/pkitest"
)

func TestCertificatesAreKeptInStep(t *testing.T) {
	testenv.Long(t, "waits for the regular checks of four servers")
	t.Parallel() // mostly waits

	g := newTestGrid(t, "--managers", "1", "--backup-managers", "0", "--storages", "0", "--demo=false", "--sesam", "0")
	for name, run := range map[string]func(*testing.T, *testGrid){
		"reinstalled": testReinstalledServer,
		"wildcard":    testWildcard,
		"own":         testOwnCertificates,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run(t, g.within(t))
		})
	}
}

// Both ports get their certificates back. The server has a name that resolves to loopback, as on Debian, so
// only its own agent may connect to it.
func testReinstalledServer(t *testing.T, g *testGrid) {
	h := g.newSesamHost("lost")
	h.add("LocalHost", "--via", "lost-host", "--fingerprint", h.presented("rest"))

	h.reinstall(nil)
	g.statusOf("lost", "offline")
	h.wantOutput(true, "is connected", "node", "update", "lost", "--trust", "--yes")

	g.mustRun("cert", "issue", "lost")
	g.mustRun("cert", "issue", "lost", "--port", "data")
	onREST, onData := h.presented("rest"), h.presented("data")

	h.reinstall(nil)
	h.awaitPort("rest", "in-step", onREST)
	h.awaitPort("data", "in-step", onData)

	root := pkitest.Authority(t, nil, "data root", inDays(3))
	other := pkitest.Authority(t, nil, "other", inDays(900))
	data := pkitest.Server(t, root, "localhost", inDays(365))
	withCA := func(ca *pkitest.Signed, port string) []string {
		return h.importing(data, "lost", "--port", port, "--ca", h.newFile(ca.PEM))
	}

	h.wantOutput(false, "must include the CA", withCA(other, "data")...)
	h.wantOutput(false, "only for your own certificate of the data port", withCA(root, "rest")...)
	h.wantOutput(false, "neither rest nor data", withCA(root, "11443")...)
	h.wantOutput(false, "has no data port", "cert", "issue", "manager-1", "--port", "data")
	h.wantOutput(true, "its issuer CN=data root expires", withCA(root, "data")...)

	foreign := pkitest.Server(t, other, "localhost", inDays(365))
	h.wantOutput(false, "must include the CA", h.importing(foreign, "lost", "--port", "data")...)
	h.wantOutput(true, "its issuer CN=data root expires", h.importing(data, "lost", "--port", "data")...)
	g.awaitAlertText("certificate_ends", "data port depends on CN=data root")

	bcmtest.WriteFile(t, h.ssl("rootCA.pem"), other.PEM)
	g.eventually("the CA's file is restored", func() error {
		text, err := os.ReadFile(h.ssl("rootCA.pem"))
		if err == nil && string(text) != root.PEM {
			return fmt.Errorf("got %s", text)
		}

		return err
	})

	h.awaitPort("data", "in-step", pki.Fingerprint(data.Cert))
	h.awaitPort("rest", "in-step", onREST)
}

func testWildcard(t *testing.T, g *testGrid) {
	root := pkitest.Authority(t, nil, "company", inDays(3000))
	wildcard := func(days int) *pkitest.Signed { return pkitest.Server(t, root, "*.corp.test", inDays(days)) }
	add := func(name string) *sesamHost {
		h := g.newSesamHost(name)
		h.add("127.0.0.1", "--via", name+"-host", "--fingerprint", h.presented("rest"),
			"--trust-ca", h.newFile(root.PEM), "--trust-name", name+".corp.test")

		return h
	}

	a := add("a")
	old := wildcard(30)
	current := wildcard(365)
	a.wantOutput(true, "in use on a,", a.importing(old, "*")...)

	later := add("later")
	later.awaitPort("rest", "in-step", pki.Fingerprint(old.Cert))

	onlyA := pkitest.Server(t, root, "a.corp.test", inDays(365))
	a.wantOutput(false, "not valid for server later", a.importing(onlyA, "a", "later")...)
	a.wantOutput(false, "only an imported", "cert", "issue", "*")
	a.wantOutput(true, "in use on a, later,", a.importing(wildcard(60), "a", "later")...)
	a.wantOutput(true, "in use on a, later,", a.importing(current, "*")...)

	// An old image is corrected, and a renewal on the server stays.
	renewed := wildcard(700)
	a.reinstall(restFiles(old))
	later.reinstall(restFiles(renewed))
	a.awaitPort("rest", "in-step", pki.Fingerprint(current.Cert))
	later.awaitPort("rest", "own", pki.Fingerprint(renewed.Cert))
	a.wantOutput(true, "replaced", "cert", "list", "--kind", "https")

	g.mustRun("cert", "release", "a", "--yes")
	a.reinstall(restFiles(old))
	a.awaitPort("rest", "own", pki.Fingerprint(old.Cert))

	g.mustRun("cert", "release", "*", "--yes")
	a.wantOutput(false, "no certificate is shared", "cert", "release", "*", "--yes")
}

// A manager watches the certificates that a server has from elsewhere, and follows their renewal.
func testOwnCertificates(t *testing.T, g *testGrid) {
	const name = "own.example.test"

	root := pkitest.Authority(t, nil, "root", inDays(3000))
	middle := pkitest.Authority(t, root, "middle", inDays(2))
	data := pkitest.Server(t, root, name, inDays(-1))
	files := restFiles(pkitest.Server(t, middle, name, inDays(365)))
	files["sesam.https.crt"] += middle.PEM
	files["stpd.crt"], files["stpd.key"] = data.PEM, data.KeyPEM

	h := g.newSesamHost("own")
	h.reinstall(files)
	h.add("127.0.0.1", "--trust-ca", h.newFile(root.PEM), "--trust-name", name)
	g.awaitAlertText("certificate_ends", "depends on CN=middle")
	g.awaitAlertText("certificate_ended", "send backups to own")
	h.wantOutput(true, "rest port, own", "cert", "list", "--node", "own")
	h.wantOutput(true, "when its issuer CN=middle expires", "node", "show", "own")
	h.wantOutput(true, "Data port", "node", "show", "own")
	h.wantOutput(false, "is not a CA", "node", "update", "own", "--trust-ca", h.newFile(data.PEM))
	h.wantOutput(false, "also trust a fingerprint", "node", "update", "own", "--trust-ca", "")

	renewed := pkitest.Server(t, root, name, inDays(90))
	h.reinstall(restFiles(renewed))
	h.awaitPort("rest", "own", pki.Fingerprint(renewed.Cert))
	g.awaitNoAlerts("certificate_ended")

	h.reinstall(restFiles(pkitest.Server(t, root, "neighbour.example.test", inDays(90))))
	g.awaitAlertText("node_offline", "valid for neighbour.example.test")
}
