package kopia

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"bcm/agent/backup"
)

// image copies the storage's directory. The returned function replaces the directory with the
// copy.
func (w *testEnv) image() (putBack func()) {
	w.t.Helper()
	kept := filepath.Join(w.t.TempDir(), "image")
	if err := os.CopyFS(kept, os.DirFS(w.Dir)); err != nil {
		w.t.Fatal(err)
	}

	return func() {
		w.t.Helper()
		entries, err := os.ReadDir(w.Dir)
		for _, e := range entries {
			err = errors.Join(err, os.RemoveAll(filepath.Join(w.Dir, e.Name())))
		}

		if err := errors.Join(err, os.CopyFS(w.Dir, os.DirFS(kept))); err != nil {
			w.t.Fatal(err)
		}

		w.Reopen()
	}
}

// A storage that was restored from an older copy lacks newer data. A backup must not assume
// that this data exists, neither from the engine's memory nor from its cache.
func TestBackupAfterStorageRollback(t *testing.T) {
	t.Parallel()

	for name, again := range map[string]func(w *testEnv) *testEnv{
		"the same process": func(w *testEnv) *testEnv { return w },
		"a new process": func(w *testEnv) *testEnv {
			next := *w
			next.engine = newEngine(w.t, Options{})
			return &next
		},
		"another node": func(w *testEnv) *testEnv { return w.as("n2", 3) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newRepository(t, Options{})
			dir := t.TempDir()
			writeRandomFiles(t, dir, 30, 80_000)
			first := w.backup(dir)
			back := w.image()
			writeFiles(t, dir, map[string]string{"second": "written after the image was taken"})
			writeRandomFiles(t, filepath.Join(dir, "later"), 20, 90_000)

			second := w.backup(dir)
			for _, id := range []backup.SnapshotID{first.ID, second.ID} {
				if _, err := w.engine.Browse(t.Context(), w.repo, id, "/"); err != nil {
					t.Fatal(err)
				}
			}

			back()
			w = again(w)
			_, err := w.engine.Verify(
				t.Context(),
				w.repo,
				backup.VerifyOptions{Snapshots: []backup.SnapshotID{second.ID}},
				nil,
			)
			if err == nil {
				t.Error("a verification of the lost backup succeeded")
			}

			all := []backup.SnapshotID{first.ID, second.ID}
			report, err := w.engine.Verify(t.Context(), w.repo, backup.VerifyOptions{Expected: all}, nil)
			if !errors.Is(err, backup.ErrCorrupt) || !slices.Equal(report.Damaged, all[1:]) {
				t.Errorf("the verification doesn't report the lost backup: %v, %+v", err, report)
			}
			if _, err := w.engine.Browse(t.Context(), w.repo, second.ID, "/"); !errors.Is(err, backup.ErrNotFound) {
				t.Errorf("browsing the lost backup: %v", err)
			}

			writeFiles(t, dir, map[string]string{"third": "written after the storage was put back"})
			third := w.backup(dir)
			w.verify()
			assertSameTree(t, dir, w.withoutCache().restore(third.ID))
			w.withoutCache().restore(first.ID)
		})
	}
}
