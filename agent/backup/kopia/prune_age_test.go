package kopia

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kopia/kopia/repo/maintenance"

	"bcm/agent/backup"
	"bcm/agent/storage"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
)

// clock is the clock of the storage and the engine.
type clock struct{ ahead atomic.Int64 }

func (c *clock) now() time.Time          { return time.Now().Add(time.Duration(c.ahead.Load())) }
func (c *clock) advance(d time.Duration) { c.ahead.Add(int64(d)) }

// aged returns a repository with unused data on a storage that deletes only blobs older than an
// hour. Storage and engine use the given clock.
func aged(t *testing.T, c *clock) (w *testEnv, keep string) {
	t.Helper()
	w = newRepositoryOn(t, storagetest.Start(t, disk.Options{MinAge: time.Hour, Clock: c.now}), Options{now: c.now})
	w.Allow("n1", ns, storage.Read|storage.Write|storage.Delete)
	useless, keep := t.TempDir(), t.TempDir()
	writeRandomFiles(t, useless, 20, 120_000) // whole packs, because kopia frees nothing smaller
	gone := w.backup(useless)
	writeRandomFiles(t, keep, 20, 10_000)
	w.backup(keep)

	if _, err := w.engine.Forget(t.Context(), w.repo, gone.ID); err != nil {
		t.Fatal(err)
	}

	return w, keep
}

// assertRestorable checks that the remaining data can be restored without a cache.
func (w *testEnv) assertRestorable(keep string) {
	w.t.Helper()
	w.verify()
	fresh := *w
	fresh.engine = newEngine(w.t, Options{})
	fresh.repo.CacheDir = w.t.TempDir()
	assertSameTree(w.t, keep, fresh.restore(fresh.list(backup.Filter{})[0].ID))
}

// The storage decides how old a blob is. An engine without safety margins frees nothing before
// the storage's minimum age has passed, and frees the space afterwards.
func TestPruneAfterMinimumAge(t *testing.T) {
	t.Parallel()

	c := &clock{}
	w, keep := aged(t, c)
	size := w.used()
	for _, wait := range []time.Duration{0, 58 * time.Minute} {
		c.advance(wait)
		stats, err := w.engine.prune(t.Context(), w.repo, &lease{}, nil, maintenance.SafetyNone)
		noError(t, err)
		wantEqual(t, "before the minimum age: stats.Deleted", stats.Deleted, 0)
		if stats.TooYoung == 0 {
			t.Fatal("before the minimum age: stats.TooYoung: got 0, want more")
		}
		if w.used() < size {
			t.Fatalf("before the minimum age: w.used(): got %v, want at least %v", w.used(), size)
		}
	}

	c.advance(3 * time.Minute)
	stats, err := w.engine.prune(t.Context(), w.repo, &lease{}, nil, maintenance.SafetyNone)
	noError(t, err)
	if stats.Deleted == 0 {
		t.Fatal("after it: stats.Deleted: got 0, want more")
	}
	if w.used() > size*2/3 {
		t.Fatalf("after it: w.used(): got %v, want at most %v", w.used(), size*2/3)
	}

	w.assertRestorable(keep)
}

// With kopia's normal safety margins, space is freed within days, but never on the first day.
func TestPruneWithSafetyMargins(t *testing.T) {
	t.Parallel()

	c := &clock{}
	w, keep := aged(t, c)
	size := w.used()
	var freed time.Duration
	for passed := time.Duration(0); passed <= 5*24*time.Hour; passed += 12 * time.Hour {
		stats, err := w.engine.Prune(t.Context(), w.repo, &lease{}, nil)
		if err != nil || stats.TooYoung != 0 {
			t.Fatalf("after %v: %+v, %v", passed, stats, err)
		}
		if freed == 0 && w.used() < size*2/3 {
			freed = passed
		}

		c.advance(12 * time.Hour)
	}

	if freed <= 24*time.Hour {
		t.Errorf("%d bytes became %d after %v", size, w.used(), freed)
	}

	t.Logf("space was freed after %v", freed)
	w.assertRestorable(keep)
}

// Even if no snapshot is ever deleted, pruning combines the indexes of many backups.
func TestPruneCompactsIndexes(t *testing.T) {
	t.Parallel()

	c := &clock{}
	w := newRepositoryOn(t, storagetest.Start(t, disk.Options{MinAge: time.Hour, Clock: c.now}), Options{now: c.now})
	w.Allow("n1", ns, storage.Read|storage.Write|storage.Delete)
	keep := t.TempDir()

	const weeks, backups = 6, epochSize
	for week := range weeks {
		for i := range backups {
			writeFiles(t, keep, map[string]string{"f": fmt.Sprint(week, i)})
			w.backup(keep)
			c.advance(7 * 24 * time.Hour / backups)
		}

		if _, err := w.engine.Prune(t.Context(), w.repo, &lease{}, nil); err != nil {
			t.Fatal(err)
		}
	}

	loose, compacted := w.count("xn"), w.count("xs")
	if loose >= weeks*backups || compacted < weeks/2 {
		t.Errorf("%d backups have left %d indexes beside %d compacted ones", weeks*backups, loose, compacted)
	}
	if all := w.list(backup.Filter{}); len(all) != weeks*backups {
		t.Errorf("%d snapshots are left", len(all))
	}

	w.verify()
}

// count returns the number of blobs with a prefix.
func (w *testEnv) count(prefix string) int {
	w.t.Helper()
	all, err := w.Backend.List(ns, prefix, time.Time{})
	if err != nil {
		w.t.Fatal(err)
	}

	return len(all)
}
