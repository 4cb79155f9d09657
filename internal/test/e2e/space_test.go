package e2e

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// Data that moves is deleted where it was, and can still be restored. A state from before the move
// finds the data and moves it back.
func TestMovedDataFreesItsSpace(t *testing.T) {
	t.Parallel() // mostly waits

	disks := t.TempDir()
	g := newTestGrid(t, "--managers", "1", "--storages", "1", "--sesam", "0")
	for _, name := range []string{"small", "big"} {
		g.storageWith(name, filepath.Join(disks, name), "storage: {keep_deleted: 1s, min_age: 1s}")
		g.awaitOutput("", "node update "+name+" --label disk="+name)
	}

	source := t.TempDir()
	makeTree(t, source, 20, 1)
	g.awaitOutput("", "client add web --storage-label disk=small --quota 3kB")
	g.awaitOutput("", "task add web --client web --path "+source)

	failed := g.waitFor(g.backup("web"), "failed")
	const plain = "no room on the storage: the data does not fit into the quota of the repository; raise the quota"
	if failed.Error != plain {
		t.Errorf("got error %q, want %q", failed.Error, plain)
	}
	if text := g.alert("backup_failed"); !strings.Contains(text, "Raise the quota: bcm storage repository update web") {
		t.Errorf("got alert %q, want the next step to raise the quota", text)
	}

	g.awaitOutput("", "storage repository update web --quota 0")
	backup := g.waitFor(g.backup("web"), "succeeded")
	g.awaitOutput(`Used:? +\d`, "storage repository show web")

	snapshot := filepath.Join(disks, "state")
	g.awaitOutput("", "operator snapshot save "+snapshot)

	for _, move := range []struct{ from, command string }{
		{"small", "client update web --storage-label disk=big"},
		{"big", "operator snapshot restore --yes " + snapshot},
	} {
		blobs := filepath.Join(disks, move.from, "storage", "blobs", "*", "*", "p*")
		if found, _ := filepath.Glob(blobs); len(found) == 0 {
			t.Fatalf("%s has no data before the move", move.from)
		}

		g.awaitOutput("", move.command)
		g.eventually(move.from+" is empty", func() error {
			if left, _ := filepath.Glob(blobs); len(left) > 0 {
				shown, _ := g.run("storage", "repository", "show", "web")
				return fmt.Errorf("%d blobs are left:\n%s", len(left), shown)
			}
			return nil
		})
	}

	g.restoreEqual(backup, source)
	g.waitFor(g.backup("web"), "succeeded")
}

// awaitOutput repeats a command until it succeeds with output that matches a pattern.
func (g *testGrid) awaitOutput(pattern, command string) {
	g.t.Helper()

	g.eventually("bcm "+command, func() error {
		out, err := g.run(strings.Fields(command)...)
		if err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		if !regexp.MustCompile(pattern).MatchString(out) {
			return fmt.Errorf("got %q, want %q", out, pattern)
		}

		return nil
	})
}
