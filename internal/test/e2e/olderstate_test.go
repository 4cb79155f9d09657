package e2e

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/fsm"
	"bcm/internal/test/testenv"
)

const ledger = "what must not be lost"

// olderStateGrid is a grid with one manager whose state goes back.
type olderStateGrid struct {
	*testGrid
	source string
}

func newOlderStateGrid(t *testing.T) olderStateGrid {
	g := olderStateGrid{newTestGrid(t, "--managers=1"), t.TempDir()}
	bcmtest.WriteFile(t, filepath.Join(g.source, "ledger"), ledger)

	return g
}

// addAndBackUp adds a client with a task of the same name, and returns its first backup.
func (g olderStateGrid) addAndBackUp(name string, flags ...string) shownRun {
	g.t.Helper()
	g.mustRun(append([]string{"client", "add", name}, flags...)...)
	g.mustRun("task", "add", name, "--client", name, "--path", g.source, "--yes")

	return g.waitFor(g.backup(name), "succeeded")
}

// awaitOutput waits until a command prints all texts.
func (g olderStateGrid) awaitOutput(command string, texts ...string) {
	g.t.Helper()
	g.eventually(command, func() error {
		out, _ := g.run(strings.Fields(command)...)
		for _, text := range texts {
			if !strings.Contains(out, text) {
				return fmt.Errorf("%q is missing in:\n%s", text, out)
			}
		}

		return nil
	})
}

func (g olderStateGrid) wantRestorable(repository string, b shownRun) {
	g.t.Helper()
	target := filepath.Join(g.t.TempDir(), "target")
	g.mustRun("storage", "repository", "restore", repository, b.Snapshot, "--path", g.source,
		"--node", "backup-1", "--target", target, "--wait")

	if got, err := os.ReadFile(filepath.Join(target, "ledger")); string(got) != ledger {
		g.t.Errorf("restored from %s: %q, %v", repository, got, err)
	}
}

func (g olderStateGrid) awaitTwoCopies(repository string) {
	g.t.Helper()
	g.eventually("two complete copies of "+repository, func() error {
		var r struct{ Copies []struct{ State string } }
		err := g.call(http.MethodGet, "/v1/repositories/"+repository, nil, &r)
		if err == nil && (len(r.Copies) != 2 || r.Copies[1].State != "whole") {
			err = fmt.Errorf("copies: %+v", r.Copies)
		}

		return err
	})
}

// saveImage copies the manager's directory, and returns a function that starts it from that copy.
func (g olderStateGrid) saveImage() (revert func()) {
	dir, image := g.member("manager-1").DataDir, filepath.Join(g.t.TempDir(), "image")
	g.end(syscall.SIGTERM, "manager-1")
	check(g.t, exec.Command("cp", "-a", dir, image).Run())
	g.restart("manager-1")

	return func() {
		g.kill("manager-1")
		check(g.t, os.RemoveAll(dir))
		check(g.t, exec.Command("cp", "-a", image, dir).Run())
		g.restart("manager-1")
	}
}

// The manager goes back to an image from before its clients existed. Their repositories are opened with
// nothing but the cluster's key.
func TestRevertedManagerAdoptsNewerRepositories(t *testing.T) {
	t.Parallel() // mostly waits

	g := newOlderStateGrid(t)
	g.addAndBackUp("web")
	revert := g.saveImage()

	db := g.addAndBackUp("db", "--copies", "2")
	g.awaitTwoCopies("db")
	g.mustRun("client", "update", "web", "--new-repository")
	web := g.waitFor(g.backup("web"), "succeeded")
	g.awaitOutput("find ledger --client web", "ledger")

	var fresh struct{ ID string }
	g.mustCall(http.MethodGet, "/v1/repositories/web", nil, &fresh)
	revert()

	g.awaitOutput("storage repository snapshots db", db.Snapshot[:8])
	g.wantRestorable("db", db)
	g.awaitTwoCopies("db")
	g.awaitOutput("alert list", "went back", "bcm client add db", "bcm storage repository adopt "+fresh.ID)

	g.awaitOutput("storage repository unknown", fresh.ID, "another repository has the name web")
	g.mustRun("storage", "repository", "adopt", fresh.ID, "--name", "web-later")
	g.wantRestorable("web-later", web)

	g.mustRun("storage", "repository", "remove", "web-later", "--yes")
	g.awaitOutput("storage repository unknown", fresh.ID, "freed by")

	if again := g.addAndBackUp("db"); again.Repository != "db" {
		t.Errorf("the client that was added again uses repository %s", again.Repository)
	}

	g.awaitTwoCopies("db")
	g.wantRestorable("db", db)
}

func TestRevertedManagerAdoptsNewerBackups(t *testing.T) {
	t.Parallel() // mostly waits

	g := newOlderStateGrid(t)
	g.addAndBackUp("web")
	revert := g.saveImage()

	later := g.waitFor(g.backup("web"), "succeeded")
	revert()

	id := fsm.AdoptedID(later.Snapshot)
	g.awaitOutput("backup list --task web --condition intact --json", id)
	g.awaitOutput("backup files "+id, "ledger")

	g.mustRun("backup", "remove", id, "--yes")
	g.mustRun("backup", "empty-bin", "--yes")
	g.eventually("the end of the snapshot", func() error {
		out, err := g.run("storage", "repository", "snapshots", "web", "--json")
		if strings.Contains(out, later.Snapshot) {
			return fmt.Errorf("it is still there: %s", out)
		}

		return err
	})
}

func TestRestoredSnapshotKeepsNewerBackups(t *testing.T) {
	testenv.Long(t, "the commands have tests of their own")
	t.Parallel() // mostly waits

	g := newOlderStateGrid(t)
	snapshot := filepath.Join(t.TempDir(), "monday")
	g.mustRun("operator", "snapshot", "save", snapshot)
	db := g.addAndBackUp("db")
	g.awaitOutput("operator snapshot restore --dry-run "+snapshot, "Goes:\n  client db\n", "1 no longer listed")
	g.mustRun("client", "show", "db")
	g.mustRun("operator", "snapshot", "restore", snapshot, "--yes")

	g.wantRestorable("db", db)
	g.awaitOutput("alert list", "bcm client add db")
}
