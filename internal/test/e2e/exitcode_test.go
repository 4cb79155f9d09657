package e2e

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"bcm/fsm"
)

// wantExit waits until a process ends by itself, and checks its exit code and its message.
func (p *process) wantExit(code int, message string) {
	p.t.Helper()

	check(p.t, p.monitor.awaitEnd(p.name, p.cmd.Process.Pid))
	<-p.ended

	exit, ok := errors.AsType[*exec.ExitError](p.err)
	if !ok || exit.ExitCode() != code || !strings.Contains(p.log(), message) {
		p.t.Errorf("%s ended with %v, want exit code %d and %q:\n%s", p.name, p.err, code, message, excerpt(p.log()))
	}
}

// A process that can't go on ends with its message and the exit code in the manual.
func TestProcessesThatCannotGoOn(t *testing.T) {
	t.Parallel() // mostly waits

	g := newTestGrid(t, "--demo=false", "--managers=1", "--backup-managers=0", "--storages=0")
	start := func(args ...string) *process {
		p := g.monitor.start(t, args[0], g.command(args...))
		g.monitor.expectEnd(p.cmd.Process.Pid)

		return p
	}

	const removed = "was removed from the cluster"
	dir, anyPort := filepath.Join(t.TempDir(), "data"), g.host+":0"
	args := []string{
		"manager", "--name", "doomed", "--data-dir", dir,
		"--listen-api", anyPort, "--listen-member", anyPort, "--listen-gossip", anyPort,
	}

	join := g.token(1, fsm.RoleManager) + "," + strings.TrimPrefix(g.file.Managers[0].URL, "https://")
	manager := start(append(args, "--join", join)...)
	manager.await("(serving)")
	g.statusOf("doomed", "online")

	g.mustRun("node", "remove", "doomed", "--yes", "--force")
	manager.wantExit(4, removed)
	start(args...).wantExit(4, removed)

	storage := g.newDiskStorage("one")
	g.monitor.expectEnd(storage.process.cmd.Process.Pid)
	check(t, os.Rename(storage.disk, storage.disk+".away"))
	storage.process.wantExit(1, "Is its disk mounted?")

	start("agent", "--data-dir", dir, "--roles", "nonsense").wantExit(2, "nonsense")
}

// Managers that return after the cluster was recovered without them end too.
func TestFormerManagersEndAfterARecovery(t *testing.T) {
	t.Parallel() // mostly waits

	g := newTestGrid(t, "--demo=false", "--managers=3", "--backup-managers=0", "--storages=0")
	g.end(syscall.SIGKILL, "manager-1", "manager-2", "manager-3")
	g.mustRun("manager", "recover", "--data-dir", g.member("manager-1").DataDir, "--yes")
	g.restart("manager-1")

	for _, name := range []string{"manager-2", "manager-3"} {
		anyPort := g.host + ":0"
		p := g.monitor.start(t, name, g.command("manager", "--name", name, "--data-dir", g.member(name).DataDir,
			"--listen-api", anyPort, "--listen-member", anyPort, "--listen-gossip", anyPort))
		g.monitor.expectEnd(p.cmd.Process.Pid)
		p.wantExit(4, "the cluster was recovered without it")
	}
}
