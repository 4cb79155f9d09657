package kopia

import (
	"errors"
	"sync"
	"testing"

	"github.com/kopia/kopia/repo/maintenance"

	"bcm/agent/backup"
	"bcm/agent/storage"
	"bcm/agent/storage/blob"
	"bcm/fsm"
)

// If a node doesn't know that it has lost its lease, the storage refuses its deletions: after
// its job was interrupted, and if it runs an earlier attempt.
func TestStorageRefusesPruneWithoutLease(t *testing.T) {
	t.Parallel()

	for name, lose := range map[string]func(w *testEnv){
		"interrupted": func(w *testEnv) { w.Allow("n1", ns, storage.Read|storage.Write) },
		"an older fence": func(w *testEnv) {
			w.repo.Fence = fsm.Fence{Index: 1}
			w.Fence("n1", ns, storage.Read|storage.Write|storage.Delete, blob.Fence{Index: 2})
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, keep := garbage(t, 120_000)
			size := w.used()
			lose(w)
			_, err := w.engine.prune(t.Context(), w.repo, &lease{}, nil, maintenance.SafetyNone)
			want(t, "a pruner", err, backup.ErrForbidden)

			if w.used() < size {
				t.Errorf("%d bytes became %d without a lease", size, w.used())
			}

			w.repo.Fence = fsm.Fence{}
			w.Allow("n1", ns, storage.Read|storage.Write)
			w.verify()
			assertSameTree(t, keep, w.restore(w.list(backup.Filter{})[0].ID))
		})
	}
}

// A backup that runs at the same time as a prune is complete, even if it uses data that the
// prune considers unused.
func TestBackupDuringPrune(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	dir := t.TempDir()
	writeRandomFiles(t, dir, 20, 120_000)
	gone := w.backup(dir)
	if _, err := w.engine.Forget(t.Context(), w.repo, gone.ID); err != nil {
		t.Fatal(err)
	}

	pruner := w.as("n2", storage.Read|storage.Write|storage.Delete)
	var both sync.WaitGroup
	both.Go(func() {
		for range 4 {
			_, err := pruner.engine.Prune(t.Context(), pruner.repo, &lease{}, nil)
			if err != nil && !errors.Is(err, backup.ErrUnavailable) {
				t.Errorf("prune: %v", err)
			}
		}
	})

	both.Go(func() { w.backup(dir) })
	both.Wait()
	fresh := *w
	fresh.engine = newEngine(t, Options{})
	fresh.repo.CacheDir = t.TempDir()
	fresh.verify()
	assertSameTree(t, dir, fresh.restore(fresh.list(backup.Filter{})[0].ID))
}
