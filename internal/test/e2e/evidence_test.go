package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/internal/test/testenv"
)

// awaitExit repeats a command until it has an exit code and output that matches a pattern.
func (g *testGrid) awaitExit(code int, pattern string, args ...string) {
	g.t.Helper()
	g.eventually("bcm "+strings.Join(args, " "), func() error {
		out, err := g.run(args...)
		got := 0
		if exit, ok := errors.AsType[*exec.ExitError](err); ok {
			got = exit.ExitCode()
		}
		if got != code || !regexp.MustCompile(pattern).MatchString(out) {
			return fmt.Errorf("got %d and %q, want %d and %q", got, out, code, pattern)
		}

		return nil
	})
}

// setPassphrase lets a grid that has begun without storages copy its keys, without which no client is protected.
func (g *testGrid) setPassphrase() {
	g.t.Helper()
	g.mustRun("operator", "state-copies", "set",
		"--passphrase-file", bcmtest.WriteFile(g.t, g.t.TempDir()+"/passphrase", "a long enough passphrase"))
}

// The first storage of a repository comes back with an address at which nothing listens.
func TestStorageWithClosedPort(t *testing.T) {
	t.Parallel() // mostly waits

	g := newTestGrid(t, fewManagers, "--demo=false", "--backup-managers", "2", "--storages", "0")
	source, dir := t.TempDir(), t.TempDir()
	makeTree(t, source, 50, 3)
	stopFirst := g.storageWith("s1", filepath.Join(dir, "s1"), "")
	g.setPassphrase()
	g.mustRun("client", "add", "web")
	g.mustRun("task", "add", "web", "--client", "web", "--path", source, "--max-age", "1d")
	backup := g.waitFor(g.backup("web"), "succeeded")

	stopSecond := g.storageWith("s2", filepath.Join(dir, "s2"), "")
	g.mustCall(http.MethodPatch, "/v1/clients/web", object{"copies": 2}, nil)
	g.awaitExit(0, `web +protected .* 2/2`, "protection", "list")

	stopFirst(syscall.SIGTERM)
	g.storageWith("s1", filepath.Join(dir, "s1"), "advertise:\n  storage: "+testenv.ReserveAddress(t)+"\n")
	g.awaitExit(3, `web +at_risk .* 1/2 .*no other node reaches s1`, "protection", "list")
	if text := g.alert("storage_unreachable"); !strings.Contains(text, "connection refused") {
		t.Errorf("got %q, want the cause", text)
	}

	g.restoreEqual(backup, source)

	stopSecond(syscall.SIGTERM)
	g.awaitExit(3, `web +unprotected .* 0/2`, "protection", "list")

	var job shownRun
	g.mustCall(http.MethodPost, "/v1/backups/"+backup.ID+"/restore",
		object{"node": "backup-1", "target": t.TempDir()}, &job)
	g.awaitExit(0, `Waits for +on backup-1, the storage \S+ at .* connection refused`, "job", "show", job.ID)
	g.mustRun("job", "cancel", job.ID)
}

func TestListsWithoutLeader(t *testing.T) {
	t.Parallel() // mostly waits

	g := newTestGrid(t, "--managers=3", "--demo=false", "--backup-managers", "1", "--storages", "1")
	source := t.TempDir()
	bcmtest.WriteFile(t, filepath.Join(source, "report"), "figures")
	g.mustRun("client", "add", "web")
	g.mustRun("task", "add", "web", "--client", "web", "--path", source, "--max-age", "1d")
	g.waitFor(g.backup("web"), "succeeded")
	g.awaitExit(0, `web +protected`, "protection", "list")

	g.kill("manager-2", "manager-3", "storage-1")
	const old = `no leader: this is the state of \d(?s:.*)`
	g.awaitExit(3, old+`web +at_risk .*no leader`, "protection", "list")
	g.awaitExit(3, old, "protection", "list", "--status", "protected")
	g.awaitExit(0, old+`storage-1 +backup-storage +unknown .* ago`, "node", "list")
	g.awaitExit(0, old, "backup", "list", "--json")
	g.awaitExit(0, old, "task", "show", "web")
}
