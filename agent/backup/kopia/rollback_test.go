package kopia

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"bcm/agent/backup"
	"bcm/agent/storage"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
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

// The backup writes its index to an epoch that the other copy has compacted since the image.
func TestRefillKeepsBackupOnOlderImage(t *testing.T) {
	t.Parallel()

	c := &clock{}
	opt := disk.Options{MinAge: time.Hour, Clock: c.now}
	w := newRepositoryOn(t, storagetest.Start(t, opt), Options{now: c.now})
	w.Allow("n1", ns, storage.Read|storage.Write|storage.Delete)

	dir := t.TempDir()
	change := func(text string) backup.Snapshot {
		writeFiles(t, dir, map[string]string{"file": text})
		return w.backup(dir)
	}

	all := []backup.SnapshotID{change("first").ID}
	putBack := w.image()

	for week := range 4 {
		for run := range epochSize + 1 {
			all = append(all, change(fmt.Sprint("week ", week, ", run ", run)).ID)
			c.advance(36 * time.Hour)
		}

		_, err := w.engine.Prune(t.Context(), w.repo, &lease{}, nil)
		noError(t, err)
	}

	w.blobs("xs") // fails without a compacted epoch
	second := w.StartAnother("second", opt)
	_, err := second.Copy(t.Context(), w.Storage, ns)
	noError(t, err)

	putBack()
	unnoticed := change("on the older image")

	for range 2 {
		_, err = w.Copy(t.Context(), second, ns, func(o *fsm.Order) { o.ToPrimary, o.Doubted = true, true })
		noError(t, err)
	}

	fresh := w.withoutCache()
	assertSameTree(t, dir, fresh.restore(unnoticed.ID))

	options := backup.VerifyOptions{Expected: append(all, unnoticed.ID), Percent: 100}
	_, err = fresh.engine.Verify(t.Context(), fresh.repo, options, nil)
	noError(t, err)
}
