package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
)

// If a storage's disk is restored from an older image, this is detected: lost backups are
// reported and later ones are complete. A storage that runs from a copied directory is
// rejected.
func TestRestoredAndCopiedStorage(t *testing.T) {
	t.Parallel() // mostly waits

	g := newTestGrid(t, "--demo=false", "--managers", "1", "--backup-managers", "2", "--storages", "1")
	source := filepath.Join(t.TempDir(), "source")
	check(t, os.Mkdir(source, 0o755))
	makeTree(t, source, 30, 3)
	task := g.newTask(source)
	g.waitFor(g.backup(task), "succeeded")
	dir := g.member("storage-1").DataDir
	image := filepath.Join(t.TempDir(), "image")

	g.end(syscall.SIGTERM, "storage-1")
	check(t, os.CopyFS(image, os.DirFS(dir)))
	g.restart("storage-1")
	g.statusOf("storage-1", "online")
	bcmtest.WriteFile(t, filepath.Join(source, "second"), "written after the image was taken")
	lost := g.waitFor(g.backup(task), "succeeded")

	g.end(syscall.SIGTERM, "storage-1")
	check(t, errors.Join(os.RemoveAll(dir), os.CopyFS(dir, os.DirFS(image))))
	g.restart("storage-1")

	if text := g.alert("backups_lost"); !strings.Contains(text, lost.ID) {
		t.Errorf("the alert does not name %s: %s", lost.ID, text)
	}

	var listed struct {
		Items []struct{ ID, Status string }
	}
	g.mustCall(http.MethodGet, "/v1/backups?lost=true", nil, &listed)

	if len(listed.Items) != 1 || listed.Items[0].ID != lost.ID || listed.Items[0].Status != "succeeded" {
		t.Errorf("listed as lost: %+v", listed.Items)
	}

	bcmtest.WriteFile(t, filepath.Join(source, "third"), "written after the image was put back")
	g.restoreEqual(g.waitFor(g.backup(task), "succeeded"), source)
	g.wantReportedLost(lost)

	copied := filepath.Join(t.TempDir(), "copied")

	// a copy on another host would have other ports
	check(t, errors.Join(os.CopyFS(copied, os.DirFS(dir)), os.Remove(filepath.Join(copied, service.EndpointsFile))))
	stop := g.agent("--name", "storage-1", "--data-dir", copied, "--roles", fsm.RoleStorage,
		"--listen-storage", g.host+":0", "--listen-metrics", g.host+":0")
	text := g.alert("node_copied")
	if !strings.Contains(text, copied) || !strings.Contains(text, dir) {
		t.Errorf("the alert does not name both: %s", text)
	}

	g.restoreEqual(g.waitFor(g.backup(task), "succeeded"), source)
	g.kill("storage-1")
	g.restart("storage-1") // it still serves, although the copy keeps calling the managers
	g.restoreEqual(g.waitFor(g.backup(task), "succeeded"), source)
	stop(syscall.SIGTERM)
}

// alert waits for an alert and returns its text.
func (g *testGrid) alert(kind string) (text string) {
	g.t.Helper()
	g.eventually("there is an alert "+kind, func() error {
		var all struct{ Items []struct{ Kind, Text string } }
		if err := g.call(http.MethodGet, "/v1/alerts", nil, &all); err != nil {
			return err
		}

		for _, a := range all.Items {
			if a.Kind == kind {
				text = a.Text
				return nil
			}
		}

		return fmt.Errorf("there are %+v", all.Items)
	})

	return text
}

// wantReportedLost checks that a full verification reports the lost backup.
func (g *testGrid) wantReportedLost(lost shownRun) {
	g.t.Helper()
	var job struct {
		ID, Status string
		Damaged    []string `json:"damaged_backups"`
	}

	g.mustCall(http.MethodPost, "/v1/repositories/"+lost.Repository+"/verify", nil, &job)
	path := "/v1/jobs/" + job.ID
	g.eventually("the verification finishes", func() error {
		if err := g.call(http.MethodGet, path, nil, &job); err != nil {
			return err
		}
		if job.Status != "failed" && job.Status != "succeeded" {
			return errors.New("it is " + job.Status)
		}

		return nil
	})

	if job.Status != "failed" || !slices.Contains(job.Damaged, lost.ID) {
		g.t.Errorf("the verification does not report %s: %+v", lost.ID, job)
	}
}
