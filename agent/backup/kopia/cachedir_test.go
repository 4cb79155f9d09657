package kopia

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/fsm"
)

// readOne returns the content of a file in a snapshot.
func (w *testEnv) readOne(id backup.SnapshotID, path string) (string, error) {
	r, err := w.engine.Open(w.t.Context(), w.repo, id, path)
	if err != nil {
		return "", err
	}

	data, err := io.ReadAll(r)
	return string(data), errors.Join(err, r.Close())
}

// Each cached file may be damaged. Most are only read long after the repository was opened.
func TestDamagedFileOfCache(t *testing.T) {
	w := newRepository(t, Options{})
	dir := t.TempDir()
	var all []backup.Snapshot
	for i := range 2 {
		writeRandomFiles(t, filepath.Join(dir, string(rune('a'+i))), 60, 3000)
		all = append(all, w.backup(dir))
	}

	read := func(when string) {
		t.Helper()
		for i, snap := range all {
			folder := "/" + string(rune('a'+i))
			entries, err := w.engine.Browse(t.Context(), w.repo, snap.ID, folder)
			if err != nil || len(entries) != 50 {
				t.Errorf("%s: browsing backup %d: %d entries, %v", when, i, len(entries), err)
			}

			text, err := w.readOne(snap.ID, folder+"/d00/f00000")
			if err != nil || len(text) != 3000 {
				t.Errorf("%s: reading from backup %d: %d bytes, %v", when, i, len(text), err)
			}
		}

		snap := w.backup(dir)
		if snap.Files != 120 || snap.NewFiles != 0 {
			t.Errorf("%s: a backup: %+v", when, snap)
		}
	}

	read("whole")
	for _, file := range w.cachedFiles() {
		if filepath.Base(file) == ".shards" && !strings.Contains(file, "/metadata/") {
			continue // they are all the same
		}
		if err := w.engine.Close(); err != nil {
			t.Fatal(err)
		}

		info, err := os.Stat(file)
		if errors.Is(err, os.ErrNotExist) {
			continue // replaced by one with another name
		}
		if err := errors.Join(err, os.WriteFile(file, make([]byte, info.Size()), 0o600)); err != nil {
			t.Fatal(err)
		}

		w.engine = newEngine(t, Options{})
		_, rel, _ := strings.Cut(file, "/cache/")
		read(rel)
	}
}

// sizeBelow returns the total size of the files below a directory.
func sizeBelow(t *testing.T, dir string) (n int64) {
	t.Helper()
	err := filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}

		info, err := d.Info()
		n += info.Size()
		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	return n
}

// A closed cache doesn't exceed its maximum size, even if it was just filled.
func TestCacheHasALimit(t *testing.T) {
	const most = 10_000
	w := newRepository(t, Options{CacheBytes: most})
	dir := t.TempDir()
	for i := range 10 {
		folder := string(rune('a' + i))
		writeRandomFiles(t, filepath.Join(dir, folder), 100, 2000+i)
		snap := w.backup(dir)
		for j := range 10 {
			if _, err := w.readOne(snap.ID, fmt.Sprintf("/%s/d%02d/f%05d", folder, j, j)); err != nil {
				t.Fatal(err)
			}
		}
	}

	if err := w.engine.Close(); err != nil {
		t.Fatal(err)
	}
	caches, err := filepath.Glob(w.repo.CacheDir + "/*/cache")
	if err != nil || len(caches) != 2 {
		t.Fatalf("%q, %v", caches, err)
	}

	for _, cache := range caches {
		// The caches of metadata grow with the index.
		metadata := 4 * max(most, sizeBelow(t, filepath.Join(cache, "indexes")))

		for kind, limit := range map[string]int64{"contents": most, "metadata": metadata, "index-blobs": metadata} {
			if n := sizeBelow(t, filepath.Join(cache, kind)); n > limit+100 { // plus a small file of kopia's own
				t.Errorf("%s has %d bytes, at most %d are allowed", kind, n, limit)
			}
		}
	}
}

// The cache of a repository that hasn't been opened for long is removed, but never one in use.
func TestUnusedCachesAreRemoved(t *testing.T) {
	w := newRepository(t, Options{})
	dir := t.TempDir()
	writeRandomFiles(t, dir, 10, 100)
	snap := w.backup(dir)

	if err := w.engine.Close(); err != nil {
		t.Fatal(err)
	}
	w.engine = newEngine(t, Options{})
	if _, err := w.engine.Browse(t.Context(), w.repo, snap.ID, "/"); err != nil {
		t.Fatal(err)
	}

	writeFiles(t, w.repo.CacheDir, map[string]string{
		".unused-x-0123456789abcdef/cache/f": "left by a killed process",
		"other/repository.json":              "no cache",
	})

	left := func(before time.Time) (names []string) {
		t.Helper()
		if err := w.engine.removeUnused(w.repo.CacheDir, before); err != nil {
			t.Fatal(err)
		}
		all, err := os.ReadDir(w.repo.CacheDir)
		if err != nil {
			t.Fatal(err)
		}

		for _, d := range all {
			names = append(names, d.Name())
		}

		return names
	}
	if names := left(time.Now().Add(-time.Hour)); len(names) != 3 {
		t.Errorf("within the time: %q", names)
	}
	if names := left(time.Now().Add(time.Hour)); len(names) != 2 {
		t.Errorf("after it: %q", names)
	}
	if second := w.backup(dir); second.NewFiles != 0 {
		t.Errorf("%+v", second)
	}
}

// If the node's disk is almost full, a backup succeeds or reports the full disk.
func TestFullDiskOfCache(t *testing.T) {
	w := newRepository(t, Options{})
	dir := t.TempDir()
	writeRandomFiles(t, dir, 300, 100)
	first := w.backup(dir)
	for _, kb := range []int{4, 60, 74, 88, 186} {
		cache := t.TempDir()
		if err := unix.Mount("tmpfs", cache, "tmpfs", 0, fmt.Sprintf("size=%dk", kb)); err != nil {
			t.Skip("no file system can be mounted here: ", err)
		}
		t.Cleanup(func() { _ = unix.Unmount(cache, unix.MNT_DETACH) })
		w.repo.CacheDir = cache
		w.engine = newEngine(t, Options{})
		_, err := w.engine.Browse(t.Context(), w.repo, first.ID, "/")

		_, err2 := w.engine.Backup(
			t.Context(),
			w.repo,
			fsm.Source{Paths: []string{dir}},
			backup.BackupOptions{Client: "c1", Task: "t1"},
			nil,
		)

		for _, err := range []error{err, err2} {
			if err != nil && !errors.Is(err, backup.ErrDisk) {
				t.Errorf("with %d KiB: %v", kb, err)
			}
		}
	}
}

// kopia would use such a list instead of asking the storage, and overlook new epochs.
func TestNoListIsCached(t *testing.T) {
	w, dir := newRepository(t, Options{}), t.TempDir()
	writeRandomFiles(t, dir, 1, 100)
	w.backup(dir)

	folders, _ := filepath.Glob(filepath.Join(w.repo.CacheDir, "*", "cache", "blob-list"))
	lists, err := filepath.Glob(filepath.Join(w.repo.CacheDir, "*", "cache", "blob-list", "x*"))
	if err != nil || len(folders) == 0 || len(lists) > 0 {
		t.Errorf("got the lists %v in %v and the error %v, want a folder without lists", lists, folders, err)
	}
}
