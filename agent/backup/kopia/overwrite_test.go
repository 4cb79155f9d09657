package kopia

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/fsm"
)

// told formats the changes of a restore as "new 2 a b".
func told(s backup.RestoreStats) string {
	var all []string
	for _, c := range s.Changes {
		all = append(all, fmt.Sprintf("%s %d %s", c.Kind, c.Count, strings.Join(c.Paths, " ")))
	}
	return strings.Join(all, "; ")
}

// mixed returns a snapshot and a target. Some files in the target are equal, some differ, and
// some aren't in the snapshot.
func mixed(t *testing.T) (w *testEnv, snap backup.Snapshot, dir, target string) {
	t.Helper()
	w = newRepository(t, Options{})
	dir, target = t.TempDir(), t.TempDir()
	writeFiles(t, dir, map[string]string{
		"equal":       "stored",
		"other":       "stored",
		"sub/new":     "stored",
		"sub/deep/er": "stored",
	})

	if err := os.Symlink("equal", filepath.Join(dir, "link")); err != nil {
		t.Fatal(err)
	}

	snap = w.backup(dir)
	writeFiles(t, target, map[string]string{"equal": "stored", "other": "there", "extra": "there"})
	info, err := os.Lstat(filepath.Join(dir, "equal"))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Chtimes(filepath.Join(target, "equal"), info.ModTime(), info.ModTime()); err != nil {
		t.Fatal(err)
	}

	return w, snap, dir, target
}

// A dry run reports what the restore then does, and changes nothing.
func TestDryRunMatchesRestore(t *testing.T) {
	t.Parallel()

	for rule, says := range map[fsm.Overwrite]string{
		fsm.Never:  "new 3 link sub/deep/er sub/new; skipped 1 other; same 1 equal",
		fsm.Always: "new 3 link sub/deep/er sub/new; replaced 1 other; same 1 equal",
		fsm.Beside: "new 3 link sub/deep/er sub/new; beside 1 other.restored-T; same 1 equal",
	} {
		t.Run(string(rule), func(t *testing.T) {
			w, snap, _, target := mixed(t)
			before := listTree(t, target)
			to := backup.Target{
				Dir:       target,
				Overwrite: rule,
				Stamp:     "T",
				DryRun:    true,
			}

			stats, err := w.engine.Restore(t.Context(), w.repo, snap.ID, "/", to, nil)
			got := told(stats)
			if err != nil || got != says {
				t.Errorf("%s, %v, want %s", got, err, says)
			}

			assertSameListing(t, before, listTree(t, target))
			to.DryRun = false
			stats, err = w.engine.Restore(t.Context(), w.repo, snap.ID, "/", to, nil)
			got = told(stats)
			if err != nil || got != says {
				t.Errorf("the restore reports %s, %v, want %s", got, err, says)
			}
		})
	}
}

func TestDryRunCreatesNoDirectory(t *testing.T) {
	t.Parallel()

	w, snap, _, _ := mixed(t)
	place := filepath.Join(t.TempDir(), "a", "b")
	stats, err := w.engine.Restore(t.Context(), w.repo, snap.ID, "/", backup.Target{Dir: place, DryRun: true}, nil)
	got := told(stats)
	noError(t, err)
	wantEqual(t, "got", got, "new 5 equal link other sub/deep/er sub/new")
	wantEqual(t, "stats.Bytes", stats.Bytes, 24)
	if _, err := os.Lstat(filepath.Dir(place)); !os.IsNotExist(err) {
		t.Errorf("the directory was created: %v", err)
	}
}

func TestRestoreBeside(t *testing.T) {
	t.Parallel()

	w, snap, dir, target := mixed(t)
	writeFiles(t, target, map[string]string{"sub": "a file where a folder belongs"})
	to := backup.Target{Dir: target, Overwrite: fsm.Beside, Stamp: "T"}
	stats, err := w.engine.Restore(t.Context(), w.repo, snap.ID, "/", to, nil)
	if err != nil || stats.Failed != 0 {
		t.Fatalf("%+v, %v", stats, err)
	}

	for name, text := range map[string]string{
		"other":            "there",
		"other.restored-T": "stored",
		"sub":              "a file where a folder belongs",
		"extra":            "there",
	} {
		got, err := os.ReadFile(filepath.Join(target, name))
		if err != nil || string(got) != text {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}

	assertSameTree(t, filepath.Join(dir, "sub"), filepath.Join(target, "sub.restored-T"))
	before := listTree(t, target)
	stats, err = w.engine.Restore(t.Context(), w.repo, snap.ID, "/", to, nil) // repeated
	noError(t, err)
	wantEqual(t, "again: stats.Unchanged", stats.Unchanged, 4)
	wantEqual(t, "again: stats.Files+stats.Links", stats.Files+stats.Links, 1) // "other" still differs

	assertSameListing(t, before, listTree(t, target))
	writeFiles(t, target, map[string]string{"other.restored-T": "taken too"})
	_, err = w.engine.Restore(t.Context(), w.repo, snap.ID, "/", to, nil)
	want(t, "both names are taken", err, backup.ErrTarget)
}

// Names of the same symbolic link, as "cp -al" creates them, are equal after a restore.
func TestHardLinkedSymlinksBeside(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	dir, target := t.TempDir(), t.TempDir()
	if err := os.Symlink("stored", filepath.Join(dir, "a")); err != nil {
		t.Fatal(err)
	}
	if err := os.Link(filepath.Join(dir, "a"), filepath.Join(dir, "b")); err != nil {
		t.Fatal(err)
	}

	snap := w.backup(dir)
	for _, name := range []string{"a", "b"} {
		if err := os.Symlink("there", filepath.Join(target, name)); err != nil {
			t.Fatal(err)
		}
	}

	const want = "beside 2 a.restored-T b.restored-T"
	for range 2 {
		stats, err := w.engine.Restore(t.Context(), w.repo, snap.ID, "/",
			backup.Target{Dir: target, Overwrite: fsm.Beside, Stamp: "T"}, nil)
		got := told(stats)
		if err != nil || got != want {
			t.Errorf("%s, %v, want %s", got, err, want)
		}
	}
}

// A repeated restore continues after an interruption: it doesn't download files that are there
// already.
func TestContinueRestore(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{restoreBatch: 1})
	dir, target := t.TempDir(), filepath.Join(t.TempDir(), "t")
	writeRandomFiles(t, dir, 300, 20_000)
	snap := w.backup(dir)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	lastPack := "" // it is read last, and never arrives
	for _, pack := range w.packs() {
		lastPack = max(lastPack, filepath.Base(pack))
	}

	w.Wrap(func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			if strings.HasSuffix(r.URL.Path, lastPack) {
				<-ctx.Done()
			}
			next.ServeHTTP(rw, r)
		})
	})

	_, err := w.engine.Restore(ctx, w.repo, snap.ID, "/", backup.Target{Dir: target, Overwrite: fsm.Always},
		func(e backup.Event) {
			if e.Files > 0 {
				cancel()
			}
		})
	want(t, "cut", err, backup.ErrCanceled)
	cut := 0
	for path := range listTree(t, target) {
		if strings.HasPrefix(filepath.Base(path), "f0") {
			cut++
		}
	}

	if cut == 0 || cut == 300 {
		t.Errorf("%d files existed after the interruption", cut)
	}

	stats, err := w.engine.Restore(t.Context(), w.repo, snap.ID, "/",
		backup.Target{Dir: target, Overwrite: fsm.Always}, nil)
	if err != nil ||
		stats.Unchanged != int64(cut) ||
		stats.Files != int64(300-cut) ||
		stats.Bytes != int64(300-cut)*20_000 {
		t.Errorf("after %d: %+v, %v", cut, stats, err)
	}

	was, is := listTree(t, dir), listTree(t, target)
	is["."] = was["."] // the target directory existed before
	assertSameListing(t, was, is)

	stats, err = w.engine.Restore(t.Context(), w.repo, snap.ID, "/",
		backup.Target{Dir: target, Overwrite: fsm.Never}, nil)
	noError(t, err)
	wantEqual(t, "once more: stats.Unchanged", stats.Unchanged, 300)
	wantEqual(t, "once more: stats.Bytes", stats.Bytes, 0)
}

// Files with the same size and time but different modes are different.
func TestModeIsCompared(t *testing.T) {
	t.Parallel()

	w, snap, _, target := mixed(t)
	if err := os.Chmod(filepath.Join(target, "equal"), 0o600); err != nil {
		t.Fatal(err)
	}

	stats, err := w.engine.Restore(t.Context(), w.repo, snap.ID, "/",
		backup.Target{Dir: target, Overwrite: fsm.Always}, nil)
	got := told(stats)
	if err != nil || !strings.Contains(got, "replaced 2 equal other") {
		t.Errorf("%s, %v", got, err)
	}
}

func TestRestoreSelection(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"a/b/one": "1", "a/b/two": "2", "a/three": "3", "a/c/four": "4", "five": "5"})
	snap := w.backup(dir)
	for name, c := range map[string]struct {
		path, want string
		only       []string
	}{
		"files":         {"/a", "b b/two three", []string{"b/two", "three"}},
		"a folder":      {"/", "a a/b a/b/one a/b/two five", []string{"a/b", "five"}},
		"one in other":  {"/", "a a/b a/b/one a/b/two", []string{"a/b", "a/b/one"}},
		"other order":   {"/", "a a/b a/b/one a/b/two", []string{"a/b/one", "a/b"}},
		"nested deeper": {"/", "a a/b a/b/one a/c a/c/four", []string{"a/c", "a/b/one"}},
	} {
		target := filepath.Join(t.TempDir(), "t")
		stats, err := w.engine.Restore(
			t.Context(),
			w.repo,
			snap.ID,
			c.path,
			backup.Target{Dir: target, Only: c.only},
			nil,
		)
		if err != nil || stats.Failed != 0 {
			t.Errorf("%s: %+v, %v", name, stats, err)
		}

		var got []string
		for path := range orderly(listTree(t, target)) {
			if path != "." {
				got = append(got, path)
			}
		}

		if text := strings.Join(got, " "); text != c.want {
			t.Errorf("%s: %s, want %s", name, text, c.want)
		}
	}

	for _, missing := range []string{"a/nothing", "five/below", "../five", "a/../five"} {
		target := filepath.Join(t.TempDir(), "t")
		_, err := w.engine.Restore(t.Context(), w.repo, snap.ID, "/",
			backup.Target{Dir: target, Only: []string{"a/three", missing}}, nil)
		want(t, missing, err, backup.ErrNotFound)

		if _, err := os.Lstat(target); !os.IsNotExist(err) {
			t.Errorf("%s: something was restored", missing)
		}
	}
}

func TestRestoreToOrigin(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	base := t.TempDir()
	writeFiles(t, base, map[string]string{"x/data/a": "a", "x/data/sub/b": "b", "y/data/c": "c", "etc/hosts": "h"})
	sources := []string{filepath.Join(base, "x/data"), filepath.Join(base, "y/data"), filepath.Join(base, "etc/hosts")}
	all, one := w.backup(sources...), w.backup(sources[0])
	before := listTree(t, base)

	for _, gone := range []string{"x/data/sub", "y/data", "etc"} {
		if err := os.RemoveAll(filepath.Join(base, gone)); err != nil {
			t.Fatal(err)
		}
	}

	writeFiles(t, base, map[string]string{"x/data/a": "changed since"})
	stats, err := w.engine.Restore(t.Context(), w.repo, all.ID, "/",
		backup.Target{ToOrigin: true, Overwrite: fsm.Always}, nil)
	if err != nil || !strings.Contains(told(stats), "replaced 1 "+sources[0]+"/a") {
		t.Errorf("%s, %v", told(stats), err)
	}

	after := listTree(t, base)
	for _, path := range []string{"x/data/a", "x/data/sub", "x/data/sub/b", "y/data", "y/data/c", "etc/hosts"} {
		if after[path] != before[path] {
			t.Errorf("%s is %s, was %s", path, after[path], before[path])
		}
	}

	if err := os.RemoveAll(filepath.Join(base, "x/data/sub")); err != nil {
		t.Fatal(err)
	}

	stats, err = w.engine.Restore(t.Context(), w.repo, one.ID, "/sub", backup.Target{ToOrigin: true}, nil)
	got := told(stats)
	if err != nil || got != "new 1 "+sources[0]+"/sub/b" {
		t.Errorf("a folder of one source: %s, %v", got, err)
	}
}

func TestRestoreCommandToOrigin(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	source := fsm.Source{Command: []string{"echo", "dump"}, Name: "dump.sql"}
	snap, err := w.engine.Backup(t.Context(), w.repo, source, backup.BackupOptions{Client: "c1"}, nil)
	if err != nil {
		t.Fatal(err)
	}

	_, err = w.engine.Restore(t.Context(), w.repo, snap.ID, "/", backup.Target{ToOrigin: true}, nil)
	want(t, "of a command", err, backup.ErrTarget)
}

// Sparse files stay sparse.
func TestRestoreKeepsHoles(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	dir := t.TempDir()
	f, err := os.Create(filepath.Join(dir, "holes"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err = f.WriteAt([]byte("end"), 4<<20); err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}

	when := time.Unix(1_500_000_000, 123_456_789)
	if err := os.Chtimes(filepath.Join(dir, "holes"), when, when); err != nil {
		t.Fatal(err)
	}

	got := w.restore(w.backup(dir).ID)
	assertSameTree(t, dir, got)
	if was, is := blocks(t, filepath.Join(dir, "holes")), blocks(t, filepath.Join(got, "holes")); is > was+256 {
		t.Errorf("%d blocks on disk, were %d", is, was)
	}
}

// With overwrite "always", a file is restored even if only its content differs. With the other
// rules it stays.
func TestOverwriteComparesContent(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"f": "stored", "untouched": "stored"})
	when := time.Unix(1_600_000_000, 0)
	for _, name := range []string{"f", "untouched"} {
		if err := os.Chtimes(filepath.Join(dir, name), when, when); err != nil {
			t.Fatal(err)
		}
	}

	snap := w.backup(dir)
	for rule, want := range map[fsm.Overwrite]string{fsm.Never: "STORED", fsm.IfNewer: "STORED", fsm.Always: "stored"} {
		target := t.TempDir()
		if err := os.CopyFS(target, os.DirFS(dir)); err != nil {
			t.Fatal(err)
		}

		writeFiles(t, target, map[string]string{"f": "STORED"})
		for _, name := range []string{"f", "untouched"} {
			if err := os.Chtimes(filepath.Join(target, name), when, when); err != nil {
				t.Fatal(err)
			}
		}

		stats, err := w.engine.Restore(t.Context(), w.repo, snap.ID, "/",
			backup.Target{Dir: target, Overwrite: rule}, nil)
		got, readErr := os.ReadFile(filepath.Join(target, "f"))
		wantEqual(t, string(rule)+": err", err, nil)
		wantEqual(t, string(rule)+": readErr", readErr, nil)
		wantEqual(t, string(rule)+": got", string(got), want)
		if stats.Unchanged == 0 {
			t.Fatalf("%s: stats.Unchanged: got 0, want more", rule)
		}
	}
}

// If a name is too long for the suffix of a file that is restored beside another, it is
// shortened.
func TestLongNamesBeside(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	dir, target := t.TempDir(), t.TempDir()
	names := map[string]string{
		strings.Repeat("ü", 125) + "1.txt": "one",
		strings.Repeat("ü", 125) + "2.txt": "two",
		"short":                            "three",
	}

	writeFiles(t, dir, names)
	snap := w.backup(dir)

	for name := range names {
		writeFiles(t, target, map[string]string{name: "there"})
	}

	stats, err := w.engine.Restore(t.Context(), w.repo, snap.ID, "/",
		backup.Target{Dir: target, Overwrite: fsm.Beside, Stamp: "now"}, nil)
	there, readErr := os.ReadDir(target)
	noError(t, err)
	noError(t, readErr)
	wantEqual(t, "stats.Files", stats.Files, 3)
	wantEqual(t, "len(there)", len(there), 6)
}

func blocks(t *testing.T, path string) int64 {
	t.Helper()
	var st unix.Stat_t
	if err := unix.Stat(path, &st); err != nil {
		t.Fatal(err)
	}

	return st.Blocks
}

// orderly iterates over the keys of a map in sorted order.
func orderly[V any](m map[string]V) iter.Seq[string] {
	return slices.Values(slices.Sorted(maps.Keys(m)))
}
