package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/internal/test/testenv"
)

func (g *testGrid) wantProtection(client, status, reason string) {
	g.t.Helper()
	g.eventually(client+" is "+status, func() error {
		got, why := (&damageCase{name: client}).protection(g)
		if got != status || !strings.Contains(why, reason) {
			return fmt.Errorf("got %s: %s", got, why)
		}
		return nil
	})
}

// loseStorage kills a storage, and waits until the managers know that.
func (g *testGrid) loseStorage(name string) {
	g.t.Helper()
	g.kill(name)
	g.statusOf(name, "offline")
}

func TestBackupsGoOnWithoutThePrimary(t *testing.T) {
	testenv.Long(t, "it waits for storages to count as offline")
	t.Parallel()

	for _, stripes := range []string{"1", "2"} {
		t.Run("stripes "+stripes, func(t *testing.T) {
			t.Parallel()
			g := plannedGrid(t)
			g.variables = []string{"BCM_FAILOVER_AFTER=1s"}
			g.startForTest("--demo=false", "--managers=1", "--sesam=0", "--storages=2")
			testFailover(t, g, stripes)
		})
	}
}

func testFailover(t *testing.T, g *testGrid, stripes string) {
	c := g.newCopiedClient("web", 2)
	primary, secondary := c.storages[0], c.storages[1]
	g.newRoomyStorage("spare")
	g.mustRun("client", "update", "web", "--stripes", stripes)
	g.waitFor(g.backup("web"), "succeeded")

	// A draining storage still takes the backups of its stripe, but fetches no copies.
	g.mustRun("node", "mode", "spare", "draining")
	g.mustRun("node", "mode", secondary, "draining")
	bcmtest.WriteFile(t, filepath.Join(c.source, "late"), "only on the primary")
	stranded := g.waitFor(g.backup("web"), "succeeded")
	g.loseStorage(primary)
	g.mustRun("node", "mode", secondary, "active")
	g.mustRun("node", "mode", "spare", "active")

	g.restoreEqual(g.waitFor(g.backup("web"), "succeeded"), c.source)
	g.awaitCopies("web", secondary, "spare")
	g.awaitAlertText("backups_stranded", "of web can't be restored until "+primary+" is back")
	g.wantOutput(true, "backup list -q --condition stranded", stranded.ID)
	g.wantProtection("web", "at_risk", "until "+primary+" is back")

	g.restart(primary)
	g.awaitCopies("web-old", primary, secondary)
	g.awaitNoAlerts("backups_")
	g.wantProtection("web", "protected", "")

	g.kill(primary)
	g.restoreEqual(stranded, c.source)
}

func TestRestoreFromAFormerPrimary(t *testing.T) {
	testenv.Long(t, "it waits for storages to count as offline")
	t.Parallel()

	g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0", "--storages=2")
	c := g.newCopiedClient("web", 2)
	former, successor := c.storages[0], c.storages[1]
	g.loseStorage(former)
	g.mustRun("node", "mode", former, "draining") // the copy takes over at once
	g.awaitStorages("web", successor, former)
	g.mustRun("node", "mode", former, "active")
	g.loseStorage(successor)
	g.restart(former)

	g.restoreEqual(c.backup, c.source)
	g.wantProtection("web", "at_risk", "")
	g.awaitOutput(former+`.*behind`, "storage repository show web")
}

func TestRestoreFromAnOldCopy(t *testing.T) {
	testenv.Long(t, "it waits for a storage to count as offline")
	t.Parallel()

	g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0", "--storages=2")
	c := g.newCopiedClient("web", 1)
	g.mustRun("storage", "repository", "extend", "web")
	bcmtest.WriteFile(t, filepath.Join(c.source, "late"), "in the second volume")
	b := g.waitFor(g.backup("web"), "succeeded")
	_, stop := g.newRoomyStorage("target")
	g.drain("storage-1")
	g.drain("storage-2")
	stop(syscall.SIGKILL)
	g.statusOf("target", "offline")

	g.restoreEqual(b, c.source)
	g.mustRun("backup", "download", b.ID, "-o", filepath.Join(t.TempDir(), "all.tar.gz"))
	g.wantProtection("web", "at_risk", "")
	g.awaitAlertText("node_offline", "one copy fewer")
}
