package kopia

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"bcm/agent/backup"
	"bcm/fsm"
)

// The variables must exist when the process starts, so the test runs itself again.
func TestKopiasVariablesReachOnlyCommands(t *testing.T) {
	cache := os.Getenv("BCM_TEST_FOREIGN_CACHE")
	if cache == "" {
		cache = t.TempDir()
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env = append(cmd.Environ(),
			"BCM_TEST_FOREIGN_CACHE="+cache, "KOPIA_CACHE_DIRECTORY="+cache, "KOPIA_PASSWORD=a=b")

		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}

		return
	}

	w := newRepository(t, Options{})
	source := fsm.Source{Command: []string{"printenv", "KOPIA_CACHE_DIRECTORY", "KOPIA_PASSWORD"}, Name: "out"}
	snap, err := w.engine.Backup(t.Context(), w.repo, source, backup.BackupOptions{}, nil)
	noError(t, err)

	got, err := os.ReadFile(filepath.Join(w.restore(snap.ID), "out"))
	noError(t, err)
	wantEqual(t, "the command's variables", strings.TrimSpace(string(got)), cache+"\na=b")
	wantEqual(t, "the process's variable", os.Getenv("KOPIA_PASSWORD"), "")
	wantEqual(t, "entries of the foreign cache", len(listTree(t, cache)), 1)
}
