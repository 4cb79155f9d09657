package e2e

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/internal/test/testenv/slowfs"
)

func TestTroubledSources(t *testing.T) {
	t.Parallel() // mostly waits
	g := newTestGrid(t, "--demo=false", "--storages", "1", "--backup-managers", "1")

	t.Run("a share is not mounted", func(t *testing.T) { testUnmountedShare(t, g.within(t)) })
	t.Run("a download meets damage", func(t *testing.T) { testDamagedDownload(t, g.within(t)) })
}

// wantOutput runs bcm, and checks whether it succeeds and that its output has some texts.
func (g *testGrid) wantOutput(succeeds bool, args string, texts ...string) {
	g.t.Helper()
	out, err := g.run(strings.Fields(args)...)
	g.t.Logf("bcm %s\n%s", args, out)

	if (err == nil) != succeeds {
		g.t.Errorf("bcm %s: got the error %v", args, err)
	}
	for _, text := range texts {
		if !strings.Contains(out, text) {
			g.t.Errorf("bcm %s doesn't say %q", args, text)
		}
	}
}

// awaitAlertText waits until there is an alert of a type with a text.
func (g *testGrid) awaitAlertText(kind, text string) {
	g.t.Helper()
	g.eventually("the alert "+kind+" says "+text, func() error {
		var alerts struct{ Items []struct{ Kind, Text string } }
		g.mustCall(http.MethodGet, "/v1/alerts", nil, &alerts)
		for _, a := range alerts.Items {
			if a.Kind == kind && strings.Contains(a.Text, text) {
				return nil
			}
		}

		return fmt.Errorf("got %+v", alerts.Items)
	})
}

func testUnmountedShare(t *testing.T, g *testGrid) {
	local, export := t.TempDir(), t.TempDir()
	makeTree(t, local, 60, 1)
	bcmtest.WriteFile(t, filepath.Join(export, "report"), "x")
	bcmtest.WriteFile(t, filepath.Join(export, "ghost-lookup"), "x")

	share := slowfs.StartForTest(t, 0).MountForTest(t, export, slowfs.Options{Ghosts: true})
	task := g.newTask(local)
	g.wantOutput(true, "task update "+task+" --path "+local+" --path "+share.Dir)
	g.waitFor(g.backup(task), "warning")
	g.awaitAlertText("files_unread", "ghost-lookup")

	check(t, share.Unmount())
	g.waitFor(g.backup(task), "warning")
	second := g.waitFor(g.backup(task), "warning")
	g.awaitAlertText("backup_odd", share.Dir+": it is no longer on the file system")

	g.wantOutput(true, "backup accept "+second.ID)
	g.waitFor(g.backup(task), "succeeded")
}

func testDamagedDownload(t *testing.T, g *testGrid) {
	dir, data := t.TempDir(), make([]byte, 18<<20)
	_, _ = rand.Read(data)
	check(t, os.WriteFile(filepath.Join(dir, "dump"), data, 0o600))
	b := g.waitFor(g.backup(g.newTask(dir)), "succeeded")

	g.eventually("a manager has derived the key", func() error { // on a busy machine, one request isn't enough
		_, err := g.run("backup", "files", b.ID)
		return err
	})

	var repository struct{ ID string }
	g.mustCall(http.MethodGet, "/v1/repositories/"+b.Repository, nil, &repository)
	place := diskPlace(filepath.Join(g.member("storage-1").DataDir, "storage", "blobs"))
	for name, content := range place.blobs(t, repository.ID) {
		if strings.HasPrefix(name, "p") {
			content[len(content)*3/4]++
			place.overwrite(t, repository.ID, name, content)
		}
	}

	to := filepath.Join(t.TempDir(), "dump")
	g.wantOutput(false, "backup download "+b.ID+" --output "+to, "damaged", "bcm storage repository verify")

	g.eventually("an alert names the repository", func() error {
		if out, _ := g.run("alert", "list"); !strings.Contains(out, b.Repository) {
			return fmt.Errorf("got %s", out)
		}
		return nil
	})

	g.wantOutput(false, "backup files "+b.ID+" /dump --get "+to, "is damaged",
		"bcm storage repository verify "+b.Repository)
	if _, err := os.Stat(to); err == nil {
		t.Error("a part of the download was kept")
	}
}
