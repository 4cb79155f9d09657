package kopia

import (
	"context"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"bcm/agent/backup"
	"bcm/agent/storage"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
)

// forgottenData is a repository whose only backup was deleted a minute ago.
type forgottenData struct {
	*testEnv
	writer *testEnv // its clock is a minute slow, and it has cached the index
	dir    string
	clock  *clock
}

func newForgottenData(t *testing.T) forgottenData {
	c := &clock{}
	store := storagetest.Start(t, disk.Options{MinAge: time.Nanosecond, Clock: c.now})
	w := newRepositoryOn(t, store, Options{now: c.now})
	w.Allow("n1", ns, storage.Read|storage.Write|storage.Delete)
	w.repo.Exclusive = true

	f := forgottenData{w, w.as("n2", storage.Read|storage.Write), t.TempDir(), c}
	writeRandomFiles(t, f.dir, 10, 100_000)
	if _, err := w.engine.Forget(t.Context(), w.repo, f.writer.backup(f.dir).ID); err != nil {
		t.Fatal(err)
	}

	c.advance(time.Minute)
	return f
}

func (f forgottenData) pruneNow(known ...fsm.KnownBackup) {
	f.t.Helper()
	if _, err := f.engine.Prune(f.t.Context(), f.repo, &lease{}, nil, known...); err != nil {
		f.t.Fatal(err)
	}
}

func TestExclusivePruneThenSameDataWithSlowClock(t *testing.T) {
	t.Parallel()

	for _, lag := range []time.Duration{0, 12 * time.Hour, 24 * time.Hour, 30 * time.Hour, 400 * fsm.Day} {
		t.Run(lag.String(), func(t *testing.T) {
			t.Parallel()

			f := newForgottenData(t)
			f.clock.advance(lag)
			f.pruneNow()
			if f.used() > 100_000 {
				t.Errorf("%d bytes are left", f.used())
			}

			id := f.writer.backup(f.dir).ID
			assertSameTree(t, f.dir, f.writer.restore(id))
			assertSameTree(t, f.dir, f.restore(id))
			f.writer.verify()
			f.verify()

			f.clock.advance(-lag) // the pruning node gets the right time too
			if lag > fsm.Day {    // otherwise it fails until the time of the first prune has come
				f.pruneNow()
			}
			assertSameTree(t, f.dir, f.as("n3", storage.Read).restore(id))
		})
	}
}

func TestExclusivePruneKeepsCheckpoints(t *testing.T) {
	t.Parallel()

	f, dir := newForgottenData(t), t.TempDir()
	writeRandomFiles(t, dir, 4, 70_000)
	f.writer.partOfRun("b1", dir)
	f.pruneNow(fsm.KnownBackup{ID: "b1", State: fsm.UnfinishedBackup, Age: time.Hour})
	if f.used() < 280_000 || f.used() > 400_000 {
		t.Errorf("%d bytes are left, want only those of the interrupted backup", f.used())
	}

	assertSameTree(t, dir, f.restore(f.writer.backupOfRun("b1", dir).ID))
}

// heldBody calls hold before each read.
type heldBody struct {
	io.ReadCloser
	hold func()
}

func (b heldBody) Read(p []byte) (int, error) {
	b.hold()
	return b.ReadCloser.Read(p)
}

// An attempt loses its grant while its index is on the way. Its snapshot relies on data that looks unused.
func TestExclusivePruneAwaitsGivenUpAttempt(t *testing.T) {
	t.Parallel()

	f := newForgottenData(t)
	uploading, begin := context.WithCancel(t.Context())
	released, release := context.WithCancel(t.Context())

	var asked atomic.Int32
	f.Wrap(func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPut && strings.Contains(r.URL.Path, "/xn") && uploading.Err() == nil {
				r.Body = heldBody{r.Body, func() { begin(); <-released.Done() }}
			}
			if r.URL.Query().Has("settled") && asked.Add(1) == 2 {
				release()
			}

			next.ServeHTTP(rw, r)
		})
	})

	var attempt sync.WaitGroup
	attempt.Go(func() { // it fails without its grant
		source := fsm.Source{Paths: []string{f.dir}}
		_, _ = f.writer.engine.Backup(t.Context(), f.writer.repo, source, backup.BackupOptions{}, nil)
	})

	<-uploading.Done()
	f.Allow("n2", ns, 0)
	f.pruneNow()
	release()
	attempt.Wait()

	f.verify()
	assertSameTree(t, f.dir, f.restore(f.list(backup.Filter{})[0].ID))
}

func TestExclusivePruneFreesSmallPartsOfPacks(t *testing.T) {
	t.Parallel()

	f, dir := newForgottenData(t), randomFolder(t, 6, 1)
	unwanted := f.backup(dir).ID
	files, err := filepath.Glob(dir + "/*/*")
	for some := range slices.Chunk(files, 3) {
		noError(t, err, os.Remove(some[0]))
	}

	kept := f.backup(dir)
	_, err = f.engine.Forget(t.Context(), f.repo, unwanted)
	noError(t, err)

	f.clock.advance(time.Minute)
	limited := f.repo
	limited.MaxMoved = 1
	stats, err := f.engine.Prune(t.Context(), limited, &lease{}, nil)
	if err != nil || stats.Unused < kept.Bytes/3 || f.used() < kept.Bytes+stats.Unused {
		t.Errorf("with a limit: got %+v and %v, and %d bytes are left", stats, err, f.used())
	}

	f.pruneNow()
	if f.used() > kept.Bytes*115/100 {
		t.Errorf("%d bytes are left, and the backup has %d", f.used(), kept.Bytes)
	}

	assertSameTree(t, dir, f.restore(kept.ID))
}
