package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"bcm/cmd/bcm/dev"
	"bcm/internal/test/testenv"
	"bcm/pki"
	"bcm/testdata/released"
)

// A grid that has skipped a release follows the manual: the managers first, and then the other nodes.
func TestUpgradeSkipsARelease(t *testing.T) {
	testenv.Long(t, "it needs a release that is built from the history")
	t.Parallel() // mostly waits

	old := testenv.ReleasedProgram(t, string(released.Sixth))

	t.Run("all managers", func(t *testing.T) {
		t.Parallel()

		u := newSkippingGrid(t, old)
		u.upgrade("manager-1")
		u.awaitRefusal("manager-1")
		u.worksWithoutUpgradedLeader("manager-1")
		u.upgrade("manager-2")
		u.upgrade("manager-3")
		u.awaitNewestFormat()
		u.upgradeAgents()
	})

	t.Run("one manager is absent", func(t *testing.T) {
		t.Parallel()

		u := newSkippingGrid(t, old)
		u.end(syscall.SIGKILL, "manager-3")
		u.upgrade("manager-1")
		u.awaitRefusal("manager-1")
		u.upgrade("manager-2")
		u.awaitNewestFormat()
		u.awaitAlertText("node_offline", "too old")

		_, ended := u.launch("manager-3", old)
		if err := <-ended; err == nil {
			t.Error("the old program has followed the upgraded managers")
		}

		u.upgrade("manager-3")
		u.upgradeAgents()
	})
}

// newSkippingGrid returns a grid of an old release with some writes and a backup.
func newSkippingGrid(t *testing.T, old string) *upgradeEnv {
	t.Helper()

	g := &testGrid{t: t, bin: old, dir: filepath.Join(t.TempDir(), "grid")}
	g.startForTest("--demo=false")
	u := &upgradeEnv{
		testGrid: g,
		old:      old,
		new:      binary(t),
		source:   filepath.Join(t.TempDir(), "source"),
	}

	check(t, os.Mkdir(u.source, 0o755))
	makeTree(t, u.source, 200, 3)
	u.first = g.waitFor(g.backup(g.newTask(u.source)), "succeeded")

	for i := range 20 {
		name := fmt.Sprintf("written-%d", i)
		g.mustCall(http.MethodPost, "/v1/clients", object{"name": name}, nil)
		u.written = append(u.written, name)
	}

	g.bin = u.new
	return u
}

// upgrade restarts a member with the new program.
func (u *upgradeEnv) upgrade(name string) {
	u.t.Helper()
	u.launch(name, u.new)
	u.watch(name)
}

// awaitRefusal waits until a manager says that it waits for the others, while it still counts as running.
func (u *upgradeEnv) awaitRefusal(name string) {
	u.t.Helper()

	get := func(path string) error {
		return u.callOne(u.t.Context(), u.member(name).URL, pki.NewID(), http.MethodGet, path, nil, nil)
	}

	u.eventually(name+" says what it waits for", func() error {
		err := get("/v1/clients")
		p, ok := errors.AsType[*problem](err)
		isUnavailable := ok && p.Status == http.StatusServiceUnavailable
		if !isUnavailable || !strings.Contains(p.Detail, "upgrade the other managers") {
			return fmt.Errorf("it answers %w", err)
		}

		return get("/livez")
	})
}

// worksWithoutUpgradedLeader makes the only upgraded manager the leader, and checks that the grid goes on.
func (u *upgradeEnv) worksWithoutUpgradedLeader(name string) {
	u.t.Helper()

	term := func() uint64 {
		var c struct{ Term uint64 }
		u.mustCall(http.MethodGet, "/v1/cluster", nil, &c)
		return c.Term
	}

	before := term()
	u.eventually(name+" has led, and has handed the lead back", func() error {
		out, err := u.run("operator", "raft", "transfer-leadership", name)
		if term() < before+2 {
			return fmt.Errorf("the transfer ended with %w: %s", err, out)
		}
		return nil
	})

	u.waitFor(u.backup(u.taskOf(u.first)), "succeeded")
}

// upgradeAgents checks that the old agents say why they have no work, upgrades them, and checks that nothing is lost.
func (u *upgradeEnv) upgradeAgents() {
	u.t.Helper()

	agents := []string{"storage-1", "storage-2", "backup-1", "backup-2"}
	for _, name := range agents {
		u.awaitAlertText("node_offline", name)
		u.eventually(name+" says what it waits for", func() error {
			if log := dev.LogTail(filepath.Join(u.dir, name)); !strings.Contains(log, "until you upgrade it") {
				return fmt.Errorf("its log ends with:\n%s", log)
			}
			return nil
		})
	}

	waiting := u.backup(u.taskOf(u.first))
	for _, name := range agents {
		u.upgrade(name)
	}

	u.eventually("all nodes work", u.checkFaultTolerant)
	second := u.waitFor(waiting, "succeeded")

	u.sameDigests()
	u.wantAllWrites()
	u.restoreEqual(u.first, u.source)
	u.restoreEqual(second, u.source)
}
