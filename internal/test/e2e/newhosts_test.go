package e2e

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"bcm/internal/test/testenv"
)

// shows waits until a command prints a text, whatever its exit code.
func (g *equalFiles) shows(want string, args ...string) {
	g.t.Helper()
	g.eventually(want, func() error {
		if out, _ := output(g.command(args...)); !strings.Contains(out, want) {
			return fmt.Errorf("got %s", out)
		}
		return nil
	})
}

// foundAnew empties and starts all managers.
func (g *equalFiles) foundAnew() {
	for i, running := range g.managers {
		if running != nil {
			g.emptyManager(i)
		}
	}

	for i := range g.managers {
		g.startManager(i)
	}
}

func TestReinstalledAndClonedHosts(t *testing.T) {
	testenv.Long(t, "founders listen for earlier clusters first")
	t.Parallel()
	if !inOwnNetwork(t) {
		return
	}

	g := newEqualFiles(t)
	g.foundAnew()
	g.login()
	g.testReinstallations()
	g.testClonedManagers()
	g.testUnknownSecret()

	dir := g.path("storage")
	g.joins("storage-1", "backup-storage", "agent.secret", "--data-dir", dir).stop(syscall.SIGTERM)

	g.emptyManager(0)
	g.emptyManager(1)
	g.startManager(0).await(`(no leader, so none can replace)`)

	g.foundAnew()
	g.shows("this manager has no cluster yet", "node", "list")
	g.login()
	g.monitor.start(t, "old storage", g.newAgent("storage-1", "backup-storage", "agent.secret", "--data-dir", dir))
	g.shows("earlier_cluster", "alert", "list")
}

func (g *equalFiles) testReinstallations() {
	g.joins("backup-1", "backup-manager", "agent.secret").stop(syscall.SIGTERM)
	g.until("", "client", "add", "backup-1")
	g.refuses("bcm node remove backup-1", g.newAgent("backup-1", "backup-manager", "agent.secret"))
	g.until("", "node", "remove", "backup-1", "--yes")
	defer g.joins("backup-1", "backup-manager,backup-storage", "agent.secret").stop(syscall.SIGTERM)

	laptop := g.joins("laptop", "backup-client", "client.secret")
	g.until("", "task", "update", "laptop", "--path", g.path("bcm.yaml"), "--yes")
	g.until("", "backup", "run", "laptop", "--wait")
	laptop.stop(syscall.SIGTERM)
	g.shows("left", "node", "show", "laptop")

	g.refuses("client laptop exists", g.newAgent("laptop", "backup-client", "client.secret"))
	g.shows("bcm client enroll laptop", "alert", "list", "--json")
	g.shows("seems to be reinstalled", "protection", "list", "--json")
	g.shows("a new machine with its name was refused", "audit", "list", "--json")
}

func (g *equalFiles) testClonedManagers() {
	for i := range g.managers { // one of them leads
		name, dir := fmt.Sprint("manager-", i+1), g.t.TempDir()
		check(g.t, os.CopyFS(dir, os.DirFS(g.path(name))))

		clone := g.monitor.start(g.t, "clone of "+name, g.command("manager", "--data-dir", dir, "--listen-api",
			"127.0.0.20:7443", "--listen-member", "127.0.0.20:7444", "--listen-gossip", "127.0.0.20:7445"))
		clone.await(`(second process of a manager)`)
		g.shows(dir, "alert", "list", "--json")
		clone.stop(syscall.SIGTERM)
	}
}

func (g *equalFiles) testUnknownSecret() {
	if out, _ := output(g.command("alert", "list")); strings.Contains(out, "secret_unknown") {
		g.t.Errorf("with the right secret: %s", out)
	}

	defer g.save("manager.secret", logFile(g.path("manager.secret"))())
	g.save("manager.secret", logFile(g.path("other/manager.secret"))())
	g.until("doesn't know the configured secret",
		"manager", "--check", "--config", g.path("bcm.yaml"), "--data-dir", g.path("manager-3"))

	g.managers[2].stop(syscall.SIGTERM)
	g.startManager(2).await(`(doesn't know the configured secret)`)
	g.shows("secret_unknown", "alert", "list")
}

// A grid with one manager has no second manager that could refuse a clone of it.
func TestCloneOfOnlyManager(t *testing.T) {
	t.Parallel()
	g, dir := newTestGrid(t, "--demo=false", "--managers=1", "--backup-managers=1", "--storages=0"), t.TempDir()
	check(t, os.CopyFS(dir, os.DirFS(g.file.Managers[0].DataDir)))

	g.monitor.start(t, "clone", g.command("manager", "--data-dir", dir)).await(`(second process of a manager)`)
	if text := g.alert("node_copied"); !strings.Contains(text, dir) {
		t.Errorf("the alert doesn't name the clone: %s", text)
	}
}
