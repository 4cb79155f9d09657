package kopia

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"bcm/agent/backup"
	"bcm/agent/storage/blob"
	"bcm/fsm"
)

// Tasks with overlapping paths are refused, but links can still make paths overlap. Then each
// path is backed up completely, and identical data is stored once.
func TestSourcesThatOverlap(t *testing.T) {
	w := newRepository(t, Options{})
	base := t.TempDir()
	outer := filepath.Join(base, "outer")
	writeRandomFiles(t, outer, 50, 10_000)

	link := filepath.Join(base, "link")
	if err := os.Symlink(filepath.Join(outer, "d07"), link); err != nil {
		t.Fatal(err)
	}
	snap := w.backup(outer, link, outer)
	if snap.Files != 101 || snap.WarningCount != 0 {
		t.Errorf("%+v", snap)
	}
	if once := w.used(); once > 700_000 {
		t.Errorf("%d bytes were stored for 500000", once)
	}

	got := w.restore(snap.ID)
	entries, err := os.ReadDir(got)
	if err != nil || len(entries) != 3 {
		t.Fatalf("%v %v", entries, err)
	}

	for _, e := range entries {
		want := outer
		if e.Name() == "link" {
			want = filepath.Join(outer, "d07")
		}
		assertSameTree(t, want, filepath.Join(got, e.Name()))
	}
}

func removeMatches(t *testing.T, pattern string) {
	paths, err := filepath.Glob(pattern)
	for _, path := range paths {
		err = errors.Join(err, os.RemoveAll(path))
	}

	if err != nil {
		t.Error(err)
	}
}

// Files that disappear during a backup are left out, and the rest is stored. If everything
// disappears, the backup fails.
func TestSourceDisappears(t *testing.T) {
	for name, c := range map[string]struct {
		gone string // a pattern below the source
		all  bool
	}{
		"folders": {gone: "d?[05]"}, // file systems list folders in different orders, so some come late
		"all":     {all: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRepository(t, Options{Parallel: 1})
			dir := filepath.Join(t.TempDir(), "source")
			writeRandomFiles(t, dir, 500, 5_000) // two packs
			w.onPut("p", func(n int32) {
				if n == 1 {
					removeMatches(t, filepath.Join(dir, c.gone))
				}
			})

			snap, err := w.engine.Backup(
				t.Context(),
				w.repo,
				fsm.Source{Paths: []string{dir}},
				waitingForUploads(),
				nil,
			)

			w.Wrap(nil)
			w.verify()
			if c.all {
				want(t, "all of it", err, backup.ErrSource)
				left := w.list(backup.Filter{})
				if len(left) != 0 || err != nil && !strings.Contains(err.Error(), "no such file") {
					t.Errorf("%v, and listed is %+v", err, left)
				}

				return
			}

			noError(t, err)
			if snap.Files == 500 {
				t.Fatalf("%+v, %v", snap, err)
			}
			if snap.Files < 150 {
				t.Fatalf("snap.Files: got %v, want at least 150", snap.Files)
			}
			got := w.restore(snap.ID)
			if files := listTree(t, got); len(files) < 150 {
				t.Errorf("%d restored", len(files))
			}
		})
	}
}

// If the storage runs full during a backup, the backup fails and earlier ones stay intact. When
// there is space again, the next one succeeds.
func TestStorageRunsFull(t *testing.T) {
	w := newRepository(t, Options{Parallel: 2})
	before := t.TempDir()
	writeFiles(t, before, map[string]string{"kept": "before"})
	kept := w.backup(before)
	dir := t.TempDir()
	writeRandomFiles(t, dir, 600, 6_000) // four packs
	var tried atomic.Int32

	w.Wrap(func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPut && tried.Add(1) > 2 {
				rw.Header().Set(blob.HeaderError, blob.CodeFull)
				rw.WriteHeader(http.StatusInsufficientStorage)
				return
			}

			next.ServeHTTP(rw, r)
		})
	})

	_, err := w.engine.Backup(
		t.Context(),
		w.repo,
		fsm.Source{Paths: []string{dir}},
		backup.BackupOptions{Client: "c1", Task: "t2"},
		nil,
	)

	want(t, "full", err, backup.ErrQuota)
	if tried.Load() > 8 {
		t.Errorf("it still tried to store %d blobs", tried.Load())
	}

	w.Wrap(nil)
	all := w.list(backup.Filter{Incomplete: true})
	if len(all) != 1 || all[0].ID != kept.ID {
		t.Errorf("listed: %+v", all)
	}

	w.verify()
	assertSameTree(t, before, w.restore(kept.ID))
	assertSameTree(t, dir, w.restore(w.backup(dir).ID))
}
