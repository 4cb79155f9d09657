package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/internal/test/testenv"
	"bcm/testdata/released"
)

// killedMonth is the month of all backups in the killed grids.
var killedMonth = time.Date(2027, time.January, 1, 0, 0, 0, 0, time.UTC)

// changedByRunning lists the fields that a running grid changes by itself, or by the restores of this test.
var changedByRunning = []string{
	"nodes", "assignments.nodes.status", "certificates", "alerts", "jobs", "restores", "verifications", "drills",
	"*.updated_at", "api-tokens.last_used_at", "backups.proved_at", "backups.restore_tested_at",
	"report.created_at", "report.complete_since", "history.complete_since", "report.actions",

	// The first scrubs and drills are due within a day of the data's making.
	"repositories.copies.scrubbed_at", "history.days.drills_passed", "history.total.drills_passed",
	"report.total.drills_passed", "report.clients.total.drills_passed", "report.clients.tasks.drills_passed",

	// Storages report their content anew.
	"repositories.copies.blobs", "repositories.copies.bytes", "repositories.old_copies", "report.clients.copies",
}

// The killed grid of each release starts with all that it had confirmed. Its lists and its report are the same
// after the restore of its snapshot, and after a rebuild from its kit or a state copy. The newest backups restore
// each time.
func TestReleasedWaysIn(t *testing.T) {
	testenv.Long(t, "it starts three grids for each release, and each use of a passphrase takes seconds")
	t.Parallel() // mostly waits
	forEachRelease(t, testReleasedWaysIn)
}

func testReleasedWaysIn(t *testing.T, version released.Version) {
	root := version.UnpackKilled(t)
	g := releasedGrid(t, root, releasedNodes(root, 3))
	g.endCertificates()
	g.startForTest()

	g.awaitNewReports(version)
	g.checkConfirmed(root)
	want := g.answers()
	if time.Since(killedMonth) < fsm.KeepHistory {
		checkReportCounts(t, want, filepath.Join(root, "backups.json"))
	}

	g.restoresNewest(root)

	t.Run("snapshot", func(t *testing.T) {
		g := g.within(t)
		g.mustCall(http.MethodPost, "/v1/clients", object{"name": "undone"}, nil)
		g.mustRun("operator", "snapshot", "restore", filepath.Join(root, "saved.snapshot"), "--yes")
		g.awaitAnswers(want, changedByRestore)
		g.restoresNewest(root)
		g.sameDigests()
	})

	g.stop() // the following grids need its ports

	sources := map[string][]string{"secrets": {"--snapshot", "saved.snapshot", "--secrets", "secrets.json"}}
	if version.AtLeast(released.Second) {
		sources = map[string][]string{
			"kit":        {"--kit", "saved.kit", "--passphrase-file", "passphrase"},
			"state copy": {"--storage-dir", "grid/storage-1", "--passphrase-file", "passphrase"},
		}
	}

	for name, source := range sources {
		t.Run(name, func(t *testing.T) {
			root := version.UnpackKilled(t)
			g := rebuildKilledGrid(t, root, source)
			g.awaitAnswers(want, changedByRebuild)
			g.restoresNewest(root)
		})
	}
}

// rebuildKilledGrid deletes all managers, rebuilds the first, and starts it with the agents. The paths in source
// are relative to root.
func rebuildKilledGrid(t *testing.T, root string, source []string) *testGrid {
	t.Helper()

	g := releasedGrid(t, root, releasedNodes(root, 1))
	g.endCertificates()

	first := filepath.Join(g.dir, "manager-1")
	check(t, os.Rename(filepath.Join(first, "secrets.json"), filepath.Join(root, "secrets.json")))
	for _, name := range []string{"manager-1", "manager-2", "manager-3"} {
		check(t, os.RemoveAll(filepath.Join(g.dir, name)))
	}

	cmd := g.command(append([]string{"manager", "recover", "--data-dir", first, "--name", "manager-1"}, source...)...)
	cmd.Dir = root
	if out, err := output(cmd); err != nil {
		t.Fatalf("bcm manager recover %v: %v\n%s", source, err, out)
	}

	g.startForTest()

	return g
}

// awaitNewReports waits until all nodes have reported this program. Until then, a killed grid shows their last status.
func (g *testGrid) awaitNewReports(old released.Version) {
	g.t.Helper()

	g.eventually("all nodes have reported", func() error {
		var nodes struct {
			Items []struct{ Name, Status, Version string }
		}
		if err := g.call(http.MethodGet, "/v1/nodes", nil, &nodes); err != nil {
			return err
		}

		for _, n := range nodes.Items {
			if n.Status != "online" || n.Version == string(old) {
				return fmt.Errorf("%s is %s, with version %s", n.Name, n.Status, n.Version)
			}
		}

		return nil
	})
}

// checkConfirmed compares a killed grid with the last answers of the old program.
func (g *testGrid) checkConfirmed(root string) {
	g.t.Helper()

	for _, noun := range []string{"users", "groups", "acls", "clients", "schedules", "tasks", "backups"} {
		g.sameRows(filepath.Join(root, noun+".json"), "/v1/"+noun+"/")
	}

	err := g.call(http.MethodGet, "/v1/users/gone", nil, nil)
	p, ok := errors.AsType[*problem](err)
	if !ok || p.Status != http.StatusNotFound {
		g.t.Errorf("the user that was removed after the raft snapshot: got %v, want 404", err)
	}
}

// restoresNewest restores the newest backups of a killed grid. That of docs is newer than the raft snapshots.
func (g *testGrid) restoresNewest(root string) {
	g.restoresReleased("docs", "/srv/released/data", "backup-1", filepath.Join(root, "data"))
	g.restoresDump()
}

// answers reads all lists and the report of a killed grid.
func (g *testGrid) answers() answers {
	get := func(path string, out any) { g.mustCall(http.MethodGet, path, nil, out) }

	return readAnswers(get, listRoutes(g.t, get), killedMonth.Format(fsm.MonthLayout))
}

// awaitAnswers waits until the answers equal want, except in some fields and in those that change by themselves.
// An older state has older reports of the nodes until they have connected again.
func (g *testGrid) awaitAnswers(want answers, except []string) {
	g.t.Helper()

	g.eventually("the grid agrees with the upgraded one", func() error {
		if lines := g.answers().differences(want, slices.Concat(except, changedByRunning)...); len(lines) > 0 {
			return errors.New(strings.Join(lines, "\n"))
		}

		return nil
	})
}
