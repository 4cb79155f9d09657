package kopia

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/kopia/kopia/repo"
	kopiablob "github.com/kopia/kopia/repo/blob"
	"github.com/kopia/kopia/repo/content"
	"github.com/kopia/kopia/repo/maintenance"

	"bcm/agent/backup"
	"bcm/agent/storage"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
)

// blobs returns the storage's files with blobs of a kind.
func (w *testEnv) blobs(kind string) []string {
	w.t.Helper()
	found, err := filepath.Glob(filepath.Join(w.Dir, "blobs", ns, "*", kind+"*"))
	if err != nil || len(found) == 0 {
		w.t.Fatalf("no blobs %s: %v", kind, err)
	}

	return found
}

// lose deletes files from the storage. The returned function restores them.
func (w *testEnv) lose(paths ...string) (back func()) {
	w.t.Helper()
	kept := map[string][]byte{}
	for _, path := range paths {
		data, err := os.ReadFile(path)
		if err != nil {
			w.t.Fatal(err)
		}
		if err := os.Remove(path); err != nil {
			w.t.Fatal(err)
		}

		kept[path] = data
	}

	w.Reopen()
	return func() {
		w.t.Helper()
		for path, data := range kept {
			if err := os.WriteFile(path, data, 0o600); err != nil {
				w.t.Fatal(err)
			}
		}

		w.Reopen()
	}
}

// withoutCache returns the same node with a new engine and an empty cache.
func (w *testEnv) withoutCache() *testEnv {
	w.t.Helper()
	next := *w
	next.engine = newEngine(w.t, Options{})
	next.repo.CacheDir = w.t.TempDir()
	return &next
}

// healed reports whether a backup has stored lost data again.
func healed(s backup.Snapshot) bool {
	return slices.ContainsFunc(s.Warnings, func(w backup.Warning) bool {
		return w.Path == "repository" && strings.HasPrefix(w.Reason, "healed: ")
	})
}

// marks returns the number of contents that are marked as deleted.
func (w *testEnv) marks() (n int) {
	w.t.Helper()
	w.write(func(ctx context.Context, rw repo.RepositoryWriter) error {
		return rw.(repo.DirectRepositoryWriter).ContentReader().
			IterateContents(ctx, content.IterateOptions{IncludeDeleted: true}, func(c content.Info) error {
				if c.Deleted {
					n++
				}
				return nil
			})
	})

	return n
}

// A successful backup can be restored, whatever the storage has lost before.
func TestBackupHealsLostData(t *testing.T) {
	t.Parallel()

	for name, spoil := range map[string]func(w *testEnv){
		"all data": func(w *testEnv) { w.lose(w.packs()...) },
		"one pack": func(w *testEnv) { w.lose(w.packs()[0]) },
		"pack shorter": func(w *testEnv) {
			if err := os.Truncate(w.packs()[0], 1000); err != nil {
				w.t.Fatal(err)
			}
			w.Reopen()
		},
	} {
		for _, node := range []string{"the same node", "another node"} {
			t.Run(name+", "+node, func(t *testing.T) {
				w := newRepository(t, Options{})
				dir := t.TempDir()
				writeRandomFiles(t, dir, 30, 80_000) // three packs
				writeFiles(t, dir, map[string]string{"big": strings.Repeat("0123456789abcdef", 1<<16)})
				w.backup(dir)
				spoil(w)

				if node == "another node" {
					w = w.as("n2", storage.Read|storage.Write)
				}
				second := w.backup(dir)
				if !healed(second) {
					t.Fatalf("got the warnings %v, want one that the data was stored again", second.Warnings)
				}
				wantEqual(t, "second.WarningCount", second.WarningCount, 1)
				if second.NewBytes < 1000 {
					t.Fatalf("second.NewBytes: got %v, want at least 1000", second.NewBytes)
				}
				wantEqual(t, "second.Files", second.Files, 31)

				w.verify()
				assertSameTree(t, dir, w.withoutCache().restore(second.ID))
				if n := w.marks(); n != 0 {
					t.Errorf("%d contents are marked as deleted", n)
				}

				third := w.backup(dir)
				wantEqual(t, "after healing: third.WarningCount", third.WarningCount, 0)
				if third.NewBytes > 100_000 {
					t.Fatalf("after healing: third.NewBytes: got %v, want at most 100,000", third.NewBytes)
				}
				wantEqual(t, "after healing: third.NewFiles", third.NewFiles, 0)
			})
		}
	}
}

// Lost data that isn't in the source any more can't be healed. A verification reports the
// affected old backups, and later backups aren't slowed down.
func TestHealingWithoutSource(t *testing.T) {
	t.Parallel()

	c := &clock{}
	w := newRepositoryOn(
		t,
		storagetest.Start(t, disk.Options{MinAge: time.Nanosecond, Clock: c.now}),
		Options{now: c.now},
	)

	dir := t.TempDir()
	writeRandomFiles(t, dir, 100, 2_000)
	writeFiles(t, dir, map[string]string{"gone": "content that is nowhere else", "changed": "before"})
	first := w.backup(dir)
	w.lose(w.packs()...)

	if err := os.Remove(filepath.Join(dir, "gone")); err != nil {
		t.Fatal(err)
	}

	writeFiles(t, dir, map[string]string{"changed": "after it", "new": "file"})
	second := w.backup(dir)
	report, err := w.engine.Verify(t.Context(), w.repo, backup.VerifyOptions{Percent: 100}, nil)
	want(t, "verify", err, backup.ErrCorrupt)

	if !healed(second) || !slices.Equal(report.Damaged, []backup.SnapshotID{first.ID}) {
		t.Fatalf("got %+v and %+v, want a repair, and damage only in the first snapshot", second, report)
	}
	wantEqual(t, "report.ProblemCount", report.ProblemCount, 2)

	assertSameTree(t, dir, w.withoutCache().restore(second.ID))
	third := w.backup(dir)
	if third.WarningCount != 0 || third.NewFiles != 0 {
		t.Errorf("%+v", third)
	}

	// kopia prunes normally and keeps the healed data, both while a backup still needs the lost
	// data and after this backup was deleted.
	w.Allow("n1", ns, storage.Read|storage.Write|storage.Delete)
	for _, gone := range []backup.SnapshotID{"", first.ID} {
		if len(w.missed()) == 0 || len(w.Store.Lost(ns)) == 0 {
			t.Error("the storage forgot lost data that a backup needs")
		}
		if _, err := w.engine.Forget(t.Context(), w.repo, gone); err != nil {
			t.Fatal(err)
		}

		w.maintain(c, 2)
	}

	w.verify()
	assertSameTree(t, dir, w.withoutCache().restore(third.ID))
	missed, lost := w.missed(), w.Store.Lost(ns)
	if len(missed) != 0 || len(lost) != 0 {
		t.Errorf("the index still refers to %v, the storage misses %v", missed, lost)
	}
}

// maintain prunes without kopia's safety margins. The clock advances by whole seconds.
func (w *testEnv) maintain(c *clock, times int) {
	w.t.Helper()
	for range times {
		c.advance(2 * time.Second)
		if _, err := w.engine.prune(w.t.Context(), w.repo, &lease{}, nil, maintenance.SafetyNone); err != nil {
			w.t.Errorf("prune: %v", err)
		}
	}
}

// missed returns the packs in the index that the storage doesn't have.
func (w *testEnv) missed() (lost map[kopiablob.ID]bool) {
	w.t.Helper()
	w.write(func(ctx context.Context, rw repo.RepositoryWriter) (err error) {
		lost, err = lostPacks(ctx, rw.(repo.DirectRepositoryWriter), content.IterateOptions{IncludeDeleted: true})
		return err
	})

	return lost
}

// Lost packs that are recovered after they were healed do no harm.
func TestHealedPackComesBack(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	w.Allow("n1", ns, storage.Read|storage.Write|storage.Delete)
	dir := t.TempDir()
	writeRandomFiles(t, dir, 100, 2_000)
	gone := filepath.Join(dir, "gone")
	writeFiles(t, dir, map[string]string{"gone": "content that is nowhere else"})
	first := w.backup(dir)

	original := t.TempDir()
	if err := os.CopyFS(original, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}

	back := w.lose(w.packs()...)
	if err := os.Remove(gone); err != nil {
		t.Fatal(err)
	}

	second := w.backup(dir)
	back()
	w.verify()

	if _, err := w.engine.prune(t.Context(), w.repo, &lease{}, nil, maintenance.SafetyNone); err != nil {
		t.Errorf("prune: %v", err)
	}

	w.verify()
	assertSameTree(t, dir, w.withoutCache().restore(second.ID))
	text, err := os.ReadFile(filepath.Join(w.withoutCache().restore(first.ID), "gone"))
	if err != nil || string(text) != "content that is nowhere else" {
		t.Errorf("%q, %v", text, err)
	}
}

// Several nodes can heal at the same time without deleting each other's data.
func TestHealConcurrently(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	dir := t.TempDir()
	writeRandomFiles(t, dir, 100, 24_000)

	for i := range 100 { // the same content many times, so that the goroutines of one backup store it concurrently
		text, err := os.ReadFile(filepath.Join(dir, "d00", "f00000"))
		if err != nil {
			t.Fatal(err)
		}

		writeFiles(t, dir, map[string]string{
			filepath.Join("same", "f"+string(rune('a'+i%26))+strings.Repeat("x", i/26)): string(text),
		})
	}

	w.backup(dir)
	w.lose(w.packs()...)
	ids := make([]backup.SnapshotID, 3)
	var all sync.WaitGroup
	for i := range ids {
		node := w.as("m"+string(rune('1'+i)), storage.Read|storage.Write)
		node.engine = newEngine(t, Options{Parallel: 8})
		all.Go(func() {
			s, err := node.engine.Backup(
				t.Context(),
				node.repo,
				fsm.Source{Paths: []string{dir}},
				backup.BackupOptions{Client: "c1", Task: node.repo.CacheDir},
				nil,
			)
			if err != nil {
				t.Errorf("backup: %v", err)
			}

			ids[i] = s.ID
		})
	}

	all.Wait()
	w.verify()

	for _, id := range ids {
		assertSameTree(t, dir, w.withoutCache().restore(id))
	}

	if n := w.marks(); n != 0 {
		t.Errorf("%d contents are marked as deleted", n)
	}
}

// If a backup dies while healing, the next one can continue.
func TestInterruptedHealing(t *testing.T) {
	w := newRepository(t, Options{
		CheckpointInterval: 20 * time.Millisecond,
		Parallel:           2,
		Storage:            blob.Options{OutageTimeout: time.Millisecond},
	})

	dir := t.TempDir()
	writeRandomFiles(t, dir, 300, 10_000)
	w.backup(dir)
	w.lose(w.packs()...)

	w.onPut("p", func(n int32) {
		if n == 3 {
			w.Kill()
		}
	})

	_, err := w.engine.Backup(
		t.Context(),
		w.repo,
		fsm.Source{Paths: []string{dir}},
		backup.BackupOptions{Client: "c1", Task: "t1"},
		nil,
	)

	want(t, "crash", err, backup.ErrUnavailable)
	w.Wrap(nil)
	w.Resume()
	next := w.withoutCache()

	snap := next.backup(dir)
	if !healed(snap) {
		t.Errorf("%+v", snap)
	}

	next.verify()
	assertSameTree(t, dir, next.restore(snap.ID))
}

// A backup may die after it has marked a lost content as deleted and before it has stored it
// again. The next backup stores the content, even if the pack had no other contents.
func TestHealMarkedContents(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	dir := t.TempDir()
	writeRandomFiles(t, dir, 30, 10_000)
	w.backup(dir)
	w.lose(w.packs()...)

	w.write(func(ctx context.Context, rw repo.RepositoryWriter) error {
		cm := rw.(repo.DirectRepositoryWriter).ContentManager()
		var data []content.ID
		err := cm.IterateContents(ctx, content.IterateOptions{}, func(c content.Info) error {
			if !c.ContentID.HasPrefix() {
				data = append(data, c.ContentID)
			}
			return nil
		})

		for _, id := range data {
			err = errors.Join(err, cm.DeleteContent(ctx, id))
		}

		return err
	})

	if w.marks() == 0 {
		t.Fatal("no content is marked as deleted")
	}

	second := w.backup(dir)
	w.verify()
	assertSameTree(t, dir, w.withoutCache().restore(second.ID))
}

// The output of a command is healed, too.
func TestHealedCommand(t *testing.T) {
	w := newRepository(t, Options{})
	source := fsm.Source{Command: []string{"seq", "1", "300000"}, Name: "numbers"}
	if _, err := w.engine.Backup(t.Context(), w.repo, source, backup.BackupOptions{Client: "c1"}, nil); err != nil {
		t.Fatal(err)
	}

	w.lose(w.packs()...)
	snap, err := w.engine.Backup(t.Context(), w.repo, source, backup.BackupOptions{Client: "c1"}, nil)
	if err != nil || !healed(snap) {
		t.Errorf("%+v, %v", snap, err)
	}

	w.verify()
}

// Directories and the list of snapshots are in separate packs. A node that has them in its
// cache stores them again. A node without a cache reports the damage and makes no backup, as
// nobody could find it.
func TestLostDirectories(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	dir := t.TempDir()
	writeRandomFiles(t, dir, 60, 2_000)
	first := w.backup(dir)
	early := w.blobs("q")
	writeFiles(t, dir, map[string]string{"new": "file"})
	w.backup(dir)
	w.lose(append(w.packs(), early...)...)
	other := w.withoutCache()

	_, err := other.engine.Backup(
		t.Context(),
		other.repo,
		fsm.Source{Paths: []string{dir}},
		backup.BackupOptions{Client: "c1", Task: "t1"},
		nil,
	)

	want(t, "a node without a cache", err, backup.ErrCorrupt)
	snap := w.backup(dir)
	if !healed(snap) {
		t.Errorf("%+v", snap)
	}

	report, err := w.engine.Verify(t.Context(), w.repo, backup.VerifyOptions{Percent: 100}, nil)
	want(t, "verify", err, backup.ErrCorrupt) // no later backup has the root directory of the first one
	if !slices.Equal(report.Damaged, []backup.SnapshotID{first.ID}) {
		t.Fatalf("got the damaged snapshots %v, want only %s", report.Damaged, first.ID)
	}
	wantEqual(t, "report.ProblemCount", report.ProblemCount, 1)
	wantEqual(t, "report.Snapshots", report.Snapshots, 3)

	assertSameTree(t, dir, w.withoutCache().restore(snap.ID))
	again := w.withoutCache().backup(dir)
	if again.WarningCount != 0 || again.NewFiles != 0 {
		t.Errorf("%+v", again)
	}
}
