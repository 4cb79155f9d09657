package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// agentOnHost starts an agent with a host name of its own. At files, it has only a file with that name.
func (g *testGrid) agentOnHost(host, files string, args ...string) *process {
	const boot = `echo $0 > /proc/sys/kernel/hostname && mkdir "$1.$$" && mount --bind "$1.$$" "$1" &&
		echo $0 > "$1/hostname" && shift && exec "$@"`

	cmd := exec.Command("unshare", append([]string{
		"--uts", "--mount", "sh", "-c", boot, host, files, g.bin, "agent", "--advertise-host", "127.0.0.1",
	}, args...)...)

	p := g.monitor.start(g.t, host, cmd)
	g.t.Cleanup(func() { _ = p.end(syscall.SIGTERM) })
	p.await("(serving)")

	return p
}

func TestBackupsComeFromTheRightMachine(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root for namespaces")
	}

	t.Parallel() // mostly waits
	g := newTestGrid(t, fewManagers, "--demo=false", "--backup-managers", "1", "--storages", "1", "--sesam", "0")
	files := t.TempDir()
	data := t.TempDir()
	copied := filepath.Join(t.TempDir(), "data")
	check(t, os.WriteFile(files+"/hostname", []byte("the other backup manager"), 0o600))

	newestIs := func(pattern string) {
		t.Helper()
		g.awaitExit(0, pattern, "backup", "files", "etc", "/hostname", "--get", "-")
	}

	join := g.token(1, "backup-manager") + "," + strings.TrimPrefix(g.file.Managers[0].URL, "https://")
	p := g.agentOnHost("web", files, "--data-dir", data, "--name", "web", "--roles", "backup-manager", "--join", join)
	g.statusOf("web", "online")
	g.mustRun("client", "add", "web")
	g.mustRun("task", "add", "etc", "--client", "web", "--path", files, "--max-age", "24h")
	g.waitFor(g.backup("etc"), "succeeded")
	newestIs("^web")

	t.Log("the task waits for its machine, which returns with another name")
	p.stop(syscall.SIGTERM)
	waiting := g.backup("etc")
	g.awaitExit(0, "other machines don't have the data of web", "backup", "show", "etc")
	p = g.agentOnHost("shop", files, "--data-dir", data)
	g.waitFor(waiting, "succeeded")
	g.awaitExit(0, "Read on +shop", "backup", "show", "etc")

	t.Log("a clone takes its place")
	p.stop(syscall.SIGTERM)
	check(t, exec.Command("cp", "-a", data, copied).Run())
	g.agentOnHost("test", files, "--data-dir", copied)
	g.waitFor(g.backup("etc"), "warning")
	newestIs("(?s)may be from a clone.*\nshop")
	g.awaitExit(3, "at_risk.*may be a clone", "protection", "list")
	g.awaitExit(1, "may be a clone", "backup", "restore", "etc", "--origin")

	t.Log("a person accepts it")
	g.awaitExit(1, `runs on "test"`, "node", "accept", "web", "shop")
	g.mustRun("node", "accept", "web", "test")
	newestIs("^test")
	g.awaitExit(0, "protected", "protection", "list")
}
