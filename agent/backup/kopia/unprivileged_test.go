package kopia

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"bcm/agent/backup"
)

const nobody = 65534

// giveToNobody changes the owner of a tree.
func giveToNobody(t *testing.T, dir string) {
	t.Helper()

	noError(t, filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return os.Lchown(path, nobody, nobody)
	}))
}

// An agent that may not change owners restores the content of all files and reports the owners
// in one warning. No user gets more rights than before.
func TestRestoreWithoutChown(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("SKIPPED: only root can store files of other users")
	}

	w := newRepository(t, Options{})
	dir, target := t.TempDir(), t.TempDir()
	files := map[string]string{"root": "of root", "sub/user": "of somebody", "group": "of a group"}
	writeFiles(t, dir, files)

	for name, owner := range map[string][2]int{"sub/user": {1000, 1000}, "group": {0, 1000}, "sub": {1000, 1000}} {
		if err := os.Chown(filepath.Join(dir, name), owner[0], owner[1]); err != nil {
			t.Fatal(err)
		}
	}

	if err := os.Chmod(filepath.Join(dir, "group"), 0o660); err != nil {
		t.Fatal(err)
	}

	snap := w.backup(dir)

	giveToNobody(t, filepath.Dir(target))
	if err := syscall.Setresuid(-1, nobody, -1); err != nil {
		t.Fatal(err)
	}

	stats, err := w.engine.Restore(t.Context(), w.repo, snap.ID, "/", backup.Target{Dir: target}, nil)
	again, againErr := w.engine.Restore(t.Context(), w.repo, snap.ID, "/", backup.Target{Dir: target}, nil)
	if err := syscall.Setresuid(-1, 0, -1); err != nil {
		t.Fatal(err)
	}
	if againErr != nil || again.Unchanged != 3 {
		t.Errorf("the second restore didn't recognise the files of the first: %+v, %v", again, againErr)
	}

	noError(t, err)
	wantEqual(t, "stats.Files", stats.Files, 3)
	wantEqual(t, "len(stats.Problems)", len(stats.Problems), 1)
	if !strings.Contains(stats.Problems[0].Reason, "owners, which requires root") {
		t.Fatalf("got %q, want it to contain %q", stats.Problems[0].Reason, "owners, which requires root")
	}

	for name, want := range files {
		got, err := os.ReadFile(filepath.Join(target, name))
		if err != nil || string(got) != want {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}

	info, err := os.Stat(filepath.Join(target, "group"))
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("a different group has access: %v, %v", info, err)
	}
}
