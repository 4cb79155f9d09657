package e2e

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/api/sesamapi"
	"bcm/cmd/bcm/bcmtest"
	"bcm/fsm"
	"bcm/internal/test/testenv"
	"bcm/pki"
	"bcm/pki/pkitest"
)

// sesamHost is a simulated server with a data port, and the agent on its host.
type sesamHost struct {
	*testGrid

	name, home string
	addresses  map[string]string // by port: rest and data
	server     *process
}

func (g *testGrid) newSesamHost(name string) *sesamHost {
	g.t.Helper()

	h := &sesamHost{
		testGrid: g,
		name:     name,
		home:     g.t.TempDir(),
		addresses: map[string]string{
			"rest": testenv.ReservePort(g.t, "127.0.0.1").String(),
			"data": testenv.ReservePort(g.t, "127.0.0.1").String(),
		},
	}
	h.reinstall(nil)

	config := h.newFile(fmt.Sprintf(`sesam:
  ini_dir: %[1]s/ini
  reload: [%[2]s, reload, --data-dir, %[1]s]
  data_port:
    cert_file: %[1]s/ini/ssl/stpd.crt
    key_file: %[1]s/ini/ssl/stpd.key
    ca_file: %[1]s/ini/ssl/rootCA.pem
    reload: [%[2]s, reload, --data-dir, %[1]s]
`, h.home, h.program()))

	g.agent("--config", config, "--data-dir", g.t.TempDir(), "--name", name+"-host", "--roles", fsm.RoleSesam,
		"--join", g.token(1, fsm.RoleSesam)+","+fsm.HostPort(g.file.Managers[0].URL))
	g.statusOf(name+"-host", "online")

	return h
}

func (h *sesamHost) program() string { return filepath.Join(filepath.Dir(h.bin), "sesamsim") }

func (h *sesamHost) ssl(name string) string { return filepath.Join(h.home, "ini", "ssl", name) }

// newFile returns the path of a new file with the text.
func (h *sesamHost) newFile(text string) string {
	return bcmtest.WriteFile(h.t, filepath.Join(h.t.TempDir(), "file"), text)
}

// reinstall starts the server again, with only these files in ini/ssl.
func (h *sesamHost) reinstall(files map[string]string) {
	h.t.Helper()

	if h.server != nil {
		h.server.stop(syscall.SIGTERM)
	}

	check(h.t, os.MkdirAll(filepath.Join(h.home, "ini"), 0o700))
	check(h.t, os.RemoveAll(h.ssl("")))
	for name, text := range files {
		check(h.t, os.MkdirAll(h.ssl(""), 0o700))
		bcmtest.WriteFile(h.t, h.ssl(name), text)
	}

	h.server = h.monitor.start(h.t, h.name, exec.Command(h.program(), "--data-dir", h.home,
		"--listen", h.addresses["rest"], "--data-listen", h.addresses["data"]))
	h.presented("rest")
}

// restFiles returns the files with which the REST port presents a certificate.
func restFiles(c *pkitest.Signed) map[string]string {
	return map[string]string{"sesam.https.crt": c.PEM, "sesam.https.key": c.KeyPEM}
}

func inDays(n int) time.Time { return time.Now().AddDate(0, 0, n) }

// add adds the server to the grid under a host name.
func (h *sesamHost) add(host string, flags ...string) {
	h.t.Helper()

	_, restPort, _ := strings.Cut(h.addresses["rest"], ":")
	_, dataPort, _ := strings.Cut(h.addresses["data"], ":")
	h.mustRun(append([]string{
		"node", "add", h.name, "--roles", fsm.RoleSesam, "--address", net.JoinHostPort(host, restPort),
		"--user", "Administrator", "--password-file", h.newFile("sesam"), "--data-port", dataPort, "--wait=false",
	}, flags...)...)
	h.statusOf(h.name, "online")
}

// importing returns the arguments that import a certificate.
func (h *sesamHost) importing(c *pkitest.Signed, args ...string) []string {
	return append([]string{"cert", "import", "--cert", h.newFile(c.PEM), "--key", h.newFile(c.KeyPEM)}, args...)
}

// presented returns the fingerprint that a port presents, once it answers.
func (h *sesamHost) presented(port string) (fingerprint string) {
	h.t.Helper()

	h.eventually(h.name+" answers", func() error {
		chain, err := rest.PresentedChain(h.t.Context(), h.addresses[port])
		if err == nil {
			fingerprint = pki.Fingerprint(chain[0])
		}

		return err
	})

	return fingerprint
}

// awaitPort waits until a port presents a certificate, the cluster knows that, and the proxy works.
func (h *sesamHost) awaitPort(port, status, fingerprint string) {
	h.t.Helper()

	h.eventually("the "+port+" port of "+h.name+" is "+status, func() error {
		if got := h.presented(port); got != fingerprint {
			return fmt.Errorf("it presents %s, want %s", got, fingerprint)
		}

		var n struct{ Server sesamapi.SesamServer }
		h.mustCall(http.MethodGet, "/v1/nodes/"+h.name, nil, &n)
		for _, p := range n.Server.Certificates {
			if p.Port == port && p.Status == status && p.Fingerprint == fingerprint {
				return h.call(http.MethodGet, "/v1/nodes/"+h.name+"/proxy/sep/api/v2/users", nil, new(any))
			}
		}

		return fmt.Errorf("got %+v", n.Server.Certificates)
	})
	h.statusOf(h.name, "online")
}

// wantOutput runs bcm, and checks its output and whether it succeeds.
func (h *sesamHost) wantOutput(succeeds bool, want string, args ...string) {
	h.t.Helper()

	out, err := h.run(args...)
	h.t.Log(out)
	if (err == nil) != succeeds || !strings.Contains(out, want) {
		h.t.Errorf("bcm %v: got %v, want success = %t and %q in the output", args, err, succeeds, want)
	}
}
