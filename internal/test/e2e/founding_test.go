package e2e

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"bcm/internal/test/testenv"
	"bcm/pki"
)

// equalFiles is a grid whose hosts have nothing but the secrets and the addresses of the founders.
type equalFiles struct {
	*testGrid
	managers [3]*process
}

const founderHosts = "127.0.0.11,127.0.0.12,127.0.0.13"

func newEqualFiles(t *testing.T) *equalFiles {
	g := &equalFiles{testGrid: plannedGrid(t)}
	g.monitor = newMonitor(t)
	g.variables = []string{"HOME=" + g.dir, "XDG_CONFIG_HOME=" + g.dir}
	g.until("created", "secrets", "create", g.dir)
	g.until("created", "secrets", "create", g.path("other"))
	g.save("bcm.yaml", "founders: ["+founderHosts+"]\njoin_file: "+g.path("manager.secret")+
		"\nraft: {stable_for: 1s, heartbeat: 1s, election: 1s, leader_lease: 1s}\n")

	return g
}

func (g *equalFiles) login() {
	g.save("ca.pem", g.until("CERTIFICATE", "secrets", "ca", g.path("client.secret"), "127.0.0.12"))
	g.until("logged in", "login", "admin", "--addr", "https://127.0.0.12:7443", "--cacert", g.path("ca.pem"),
		"--password-file", g.path("admin-password"))
}

// restoreState logs in before each try, because a restore that is reported as failed may have ended the session.
func (g *equalFiles) restoreState() {
	g.eventually("the state is restored", func() error {
		g.login()
		_, err := output(g.command("operator", "snapshot", "restore", g.path("state"), "--yes"))
		return err
	})
}

func (g *equalFiles) path(name string) string { return filepath.Join(g.dir, name) }

func (g *equalFiles) startManager(i int) *process {
	name, host := fmt.Sprint("manager-", i+1), strings.Split(founderHosts, ",")[i]
	g.managers[i] = g.monitor.start(g.t, name, g.command("manager", "--config", g.path("bcm.yaml"),
		"--name", name, "--data-dir", g.path(name),
		"--listen-api", host+":7443", "--listen-member", host+":7444", "--listen-gossip", host+":7445"))

	return g.managers[i]
}

func (g *equalFiles) emptyManager(i int) {
	g.managers[i].stop(syscall.SIGKILL)
	check(g.t, os.RemoveAll(g.path(fmt.Sprint("manager-", i+1))))
}

func (g *equalFiles) newAgent(name, role, secret string, flags ...string) *exec.Cmd {
	cmd := g.command(append([]string{
		"agent", "--name", name, "--roles", role, "--data-dir", g.t.TempDir(),
		"--listen-storage", "127.0.0.1:0",
	}, flags...)...)
	cmd.Env = append(cmd.Env, "BCM_JOIN="+founderHosts, "BCM_JOIN_FILE="+g.path(secret))

	return cmd
}

// until repeats a command until it succeeds and prints a text.
func (g *equalFiles) until(want string, args ...string) (out string) {
	g.t.Helper()
	g.eventually(strings.Join(args, " "), func() (err error) {
		out, err = output(g.command(args...))
		if err != nil || !strings.Contains(out, want) {
			return errors.Join(err, fmt.Errorf("got %s, want %q", out, want))
		}
		return nil
	})

	return out
}

func (g *equalFiles) joins(name, role, secret string, flags ...string) *process {
	g.t.Helper()
	p := g.monitor.start(g.t, name, g.newAgent(name, role, secret, flags...))
	g.until("online", "node", "show", name)
	return p
}

func (g *equalFiles) refuses(want string, cmd *exec.Cmd) {
	g.t.Helper()
	out, err := output(cmd)
	if err == nil || !strings.Contains(out, want) {
		g.t.Errorf("%v: got %v, %s; want %q", cmd.Args, err, out, want)
	}
}

func (g *equalFiles) save(name, text string) {
	check(g.t, os.WriteFile(g.path(name), []byte(text), 0o600))
}

func TestGridFromEqualFiles(t *testing.T) {
	testenv.Long(t, "founders listen for earlier clusters first")
	t.Parallel()
	if !inOwnNetwork(t) {
		return
	}

	g := newEqualFiles(t)
	g.monitor.start(t, "storage-1", g.newAgent("storage-1", "backup-storage", "agent.secret"))
	g.startManager(2)
	g.startManager(0).await(`(waiting for founder 127.0.0.12:7443)`)
	g.startManager(1).await(`(serving)`)

	g.login()
	g.until("online", "node", "show", "storage-1")
	g.save("gossip.key", g.until("", "operator", "gossip", "keys"))
	g.until("", "operator", "snapshot", "save", g.path("state"))

	for _, step := range []string{"rotate", "switch", "finish"} {
		g.until("", "operator", "ca", step, "--yes")
		g.login()
	}

	// This also changes the gossip key.
	g.emptyManager(0)
	g.startManager(0).await(`(serving)`)
	g.until("healthy", "operator", "raft", "wait")

	g.joins("backup-1", "backup-manager", "agent.secret", "--gossip", "127.0.0.12",
		"--gossip-key-file", g.path("gossip.key"))
	g.joins("laptop", "backup-client", "client.secret")
	g.until("nightly", "task", "show", "laptop")
	g.until("", "task", "add", "small", "--client", "laptop", "--path", g.path("bcm.yaml"))
	g.until("", "backup", "run", "small", "--wait")

	g.testLimitsOfSecrets()

	for i := range g.managers {
		g.emptyManager(i)
	}
	for i := range g.managers {
		g.startManager(i)
	}

	g.managers[0].await(`(heard a node of an earlier cluster)`)
}

func (g *equalFiles) testLimitsOfSecrets() {
	g.until("", "client", "add", "nas")
	g.refuses("client nas exists", g.newAgent("nas", "backup-client", "agent.secret"))
	g.refuses("node storage-1 exists", g.newAgent("storage-1", "backup-storage", "agent.secret"))
	g.refuses("is not one of", g.newAgent("new", "backup-manager", "client.secret"))
	g.refuses("doesn't know this secret", g.newAgent("new", "backup-manager", "other/agent.secret"))
	g.refuses("other kind of node", g.command("manager", "--config", g.path("bcm.yaml"),
		"--data-dir", g.t.TempDir(), "--join-file", g.path("agent.secret")))

	secret, err := pki.ParseToken(logFile(g.path("agent.secret"))())
	check(g.t, err)
	g.until("revoked", "token", "revoke", secret.ID, "--yes")
	g.save("new.secret", g.until("", "token", "create", "--lasting", "--roles", "backup-manager", "--quiet"))
	g.save("manager.secret", g.until("", "token", "create", "--lasting", "--roles", "cluster-manager", "--quiet"))
	g.t.Log(g.until("agent.secret", "token", "list"))

	g.restoreState()
	g.refuses("was revoked", g.newAgent("new", "backup-manager", "agent.secret"))
	g.monitor.start(g.t, "new", g.newAgent("new", "backup-manager", "new.secret")).await(`(serving)`)

	g.emptyManager(2)
	g.startManager(2).await(`(serving)`)
}
