package kopia

import (
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kopia/kopia/repo/maintenance"

	"bcm/agent/backup"
	"bcm/agent/storage"
	"bcm/agent/storage/backend"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
)

// lease is valid until lost is set.
type lease struct{ lost atomic.Bool }

var errTaken = errors.New("another node has the lease")

func (l *lease) Check() error {
	if l.lost.Load() {
		return errTaken
	}
	return nil
}

// garbage returns a repository with unused files of the given size. They have been unused for
// some seconds, because kopia's times have a resolution of one second.
func garbage(t *testing.T, size int) (w *testEnv, keep string) {
	t.Helper()
	c := &clock{}
	w = newRepositoryOn(
		t,
		storagetest.Start(t, disk.Options{MinAge: time.Nanosecond, Clock: c.now}),
		Options{now: c.now},
	)

	w.Allow("n1", ns, storage.Read|storage.Write|storage.Delete)
	useless, keep := t.TempDir(), t.TempDir()
	writeRandomFiles(t, useless, 20, size)
	gone := w.backup(useless)
	writeRandomFiles(t, keep, 20, 10_000)
	w.backup(keep)

	if _, err := w.engine.Forget(t.Context(), w.repo, gone.ID); err != nil {
		t.Fatal(err)
	}

	c.advance(5 * time.Second)
	return w, keep
}

// Pitfall 8: only a file on the local node prevents two concurrent maintenance runs of kopia.
func TestPitfall08PruneNeedsLease(t *testing.T) {
	t.Parallel()

	w, keep := garbage(t, 5_000)
	size := w.used()
	_, err := w.engine.Prune(t.Context(), w.repo, nil, nil)
	want(t, "no lease", err, backup.ErrLeaseLost)
	lost := &lease{}
	lost.lost.Store(true)
	_, err = w.engine.prune(t.Context(), w.repo, lost, nil, maintenance.SafetyNone)
	want(t, "a lost lease", err, backup.ErrLeaseLost)

	if w.used() != size {
		t.Errorf("%d bytes became %d without a lease", size, w.used())
	}

	// The lease is lost during the prune, before the first deletion.
	middle := &lease{}
	var deletes atomic.Int32
	w.Wrap(func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodDelete && !strings.Contains(r.URL.Path, "/s") {
				deletes.Add(1)
			}
			if r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, "kopia.maintenance") {
				middle.lost.Store(true)
			}

			next.ServeHTTP(rw, r)
		})
	})

	_, err = w.engine.prune(t.Context(), w.repo, middle, nil, maintenance.SafetyNone)
	want(t, "lost in the middle", err, backup.ErrLeaseLost)
	if deletes.Load() > 0 {
		t.Errorf("%d deletes without a lease", deletes.Load())
	}

	w.Wrap(nil)

	// The storage also refuses deletions by nodes without the lease.
	writer := w.as("n2", storage.Read|storage.Write)
	_, err = writer.engine.prune(t.Context(), writer.repo, &lease{}, nil, maintenance.SafetyNone)
	if !errors.Is(err, backup.ErrForbidden) && err == nil {
		t.Errorf("a node that may not delete: %v", err)
	}

	w.verify()
	assertSameTree(t, keep, w.restore(w.list(backup.Filter{})[0].ID))
}

func TestPruneFreesSpace(t *testing.T) {
	t.Parallel()

	w, keep := garbage(t, 120_000) // whole packs, because kopia frees nothing smaller
	size := w.used()
	stats, err := w.engine.Prune(t.Context(), w.repo, &lease{}, nil)
	if err != nil || w.used() < size {
		t.Errorf("data that a running backup may use was deleted: %+v, %v", stats, err)
	}

	stats, err = w.engine.prune(t.Context(), w.repo, &lease{}, nil, maintenance.SafetyNone)
	if err != nil || stats.Deleted == 0 || stats.TooYoung != 0 || w.used() > size*2/3 {
		t.Errorf("%d bytes became %d: %+v, %v", size, w.used(), stats, err)
	}

	w.verify()
	fresh := *w
	fresh.engine = newEngine(t, Options{})
	fresh.repo.CacheDir = t.TempDir()
	assertSameTree(t, keep, fresh.restore(fresh.list(backup.Filter{})[0].ID))

	again := w.backup(keep)
	if again.NewBytes > 30_000 {
		t.Errorf("%d bytes were stored again", again.NewBytes)
	}
}

// A node that can write to a repository can hide a snapshot in it. A prune must then delete
// nothing.
func TestPruneNeedsExpectedSnapshots(t *testing.T) {
	t.Parallel()

	w, keep := garbage(t, 120_000)
	size, there := w.used(), w.list(backup.Filter{})[0].ID
	expected := fsm.KnownBackup{Snapshot: string(there)}
	_, err := w.engine.prune(t.Context(), w.repo, &lease{}, nil, maintenance.SafetyNone,
		expected, fsm.KnownBackup{Snapshot: "hidden"})
	if !errors.Is(err, backup.ErrCorrupt) || w.used() < size {
		t.Errorf("%d bytes became %d: %v", size, w.used(), err)
	}

	stats, err := w.engine.prune(t.Context(), w.repo, &lease{}, nil, maintenance.SafetyNone, expected)
	if err != nil || stats.Deleted == 0 {
		t.Errorf("%+v, %v", stats, err)
	}

	assertSameTree(t, keep, w.restore(there))
}

func TestPruneKeepsYoungBlobs(t *testing.T) {
	t.Parallel()

	w, keep := garbage(t, 5_000)
	w.Wrap(func(next http.Handler) http.Handler { // a storage with a minimum age
		return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodDelete && !strings.Contains(r.URL.Path, "/s") {
				rw.Header().Set("Bcm-Error", "young")
				rw.WriteHeader(http.StatusConflict)
				return
			}

			next.ServeHTTP(rw, r)
		})
	})

	stats, err := w.engine.prune(t.Context(), w.repo, &lease{}, nil, maintenance.SafetyNone)
	noError(t, err)
	wantEqual(t, "stats.Deleted", stats.Deleted, 0)
	if stats.TooYoung == 0 {
		t.Fatal("stats.TooYoung: got 0, want more")
	}

	w.Wrap(nil)
	w.verify()
	assertSameTree(t, keep, w.restore(w.list(backup.Filter{})[0].ID))
}

func TestPruneChecksClock(t *testing.T) {
	t.Parallel()

	w, _ := garbage(t, 5_000)
	w.Wrap(func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			rw.Header().Set("Date", time.Now().Add(-time.Hour).UTC().Format(http.TimeFormat))
			next.ServeHTTP(rw, r)
		})
	})

	_, err := w.engine.Prune(t.Context(), w.repo, &lease{}, nil)
	want(t, "clocks an hour apart", err, backup.ErrClock)
}

// used returns the size of the namespace in bytes.
func (w *testEnv) used() int64 {
	w.t.Helper()
	w.Store.SetPermits(backend.AllPermits())
	_, errReap := w.Store.Reap()
	u, err := w.Store.Usage()
	noError(w.t, errReap, err)

	return u.Used
}
