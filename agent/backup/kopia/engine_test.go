package kopia

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/kdf"
	"bcm/agent/storage"
	"bcm/fsm"
)

// special creates files of all kinds that a backup can contain.
func special(t *testing.T, dir string) {
	t.Helper()
	writeFiles(t, dir, map[string]string{
		"a/small":                 "hello",
		"a/empty":                 "",
		"b/c/d/deep":              "down here",
		"with space/ü":            "x",
		"exec":                    "#!/bin/sh",
		"readonly/file":           "r",
		"latin-\xe9/caf\xe9":      "not UTF-8",
		"latin-\xe8/caf\xe9":      "another",
		"\U0010FEE9":              "a rune of the escapes",
		"placeholder.kopia-entry": "an ordinary file",
		".kopiaignore":            "*\n",
		"kept/.kopiaignore":       "*\n",
		"kept/file":               "k",
		"cache/CACHEDIR.TAG":      "Signature: 8a477f597d28d172789f06886806bc55\n",
		"cache/file":              "a backup takes this too",
	})

	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	sparse, err := os.Create(filepath.Join(dir, "sparse"))
	must(err)
	_, err = sparse.WriteAt([]byte("end"), 8<<20)
	must(err)
	_, err = sparse.WriteAt([]byte("begin"), 100)
	must(err)
	must(sparse.Close())
	must(os.Symlink("a/small", filepath.Join(dir, "link")))
	must(os.Symlink("/nowhere/at/all", filepath.Join(dir, "dangling")))
	must(os.Symlink("a", filepath.Join(dir, "linkdir")))
	must(os.Link(filepath.Join(dir, "a/small"), filepath.Join(dir, "hard")))
	must(os.Mkdir(filepath.Join(dir, "void"), 0o700))
	must(os.Chmod(filepath.Join(dir, "exec"), 0o4755))
	must(os.Chmod(filepath.Join(dir, "a/empty"), 0))
	must(os.Chmod(filepath.Join(dir, "b"), os.ModeSticky|os.ModeSetgid|0o777))
	must(os.Chmod(filepath.Join(dir, "readonly/file"), 0o400))
	must(os.Chmod(filepath.Join(dir, "readonly"), 0o500))
	t.Cleanup(func() { _ = os.Chmod(filepath.Join(dir, "readonly"), 0o700) })

	if os.Geteuid() == 0 {
		must(os.Lchown(filepath.Join(dir, "a/small"), 1234, 5678))
		must(os.Lchown(filepath.Join(dir, "link"), 4321, 8765))
		must(os.Lchown(filepath.Join(dir, "b/c"), 11, 12))
		must(os.Chmod(filepath.Join(dir, "exec"), 0o4755)) // chown clears the setuid bit
	}

	when := func(name string, nanos int64) {
		t.Helper()
		ts := unix.NsecToTimespec(nanos)
		must(unix.UtimesNanoAt(
			unix.AT_FDCWD,
			filepath.Join(dir, name),
			[]unix.Timespec{ts, ts},
			unix.AT_SYMLINK_NOFOLLOW,
		))
	}

	when("a/small", 1_000_000_000_123_456_789)
	when("link", 1_100_000_000_987_654_321)
	when("b/c/d/deep", 1_700_000_000_000_000_001)
	when("void", 900_000_000_000_000_009)
	when("b/c", 1_000_000_000_000_000_003) // older than its content
	when("a", 1_600_000_000_000_000_007)
	when(".", 1_500_000_000_000_000_005)
}

func TestRestore(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	dir := t.TempDir()
	special(t, dir)
	snap := w.backup(dir)
	wantEqual(t, "snap.WarningCount", snap.WarningCount, 0)
	wantEqual(t, "snap.Files", snap.Files, 17)
	wantEqual(t, "snap.Links", snap.Links, 3)
	if snap.ID == "" {
		t.Fatal("snap.ID: got none, want one")
	}
	if snap.NewFiles == 0 {
		t.Fatal("snap.NewFiles: got 0, want more")
	}
	if snap.NewBytes == 0 {
		t.Fatal("snap.NewBytes: got 0, want more")
	}

	restored := w.restore(snap.ID)
	assertSameTree(t, dir, restored)
	var st unix.Stat_t
	err := unix.Stat(filepath.Join(restored, "sparse"), &st)
	if err != nil || st.Blocks*512 > 1<<20 {
		t.Errorf("the sparse file takes %d bytes of the disk, %v", st.Blocks*512, err)
	}

	w.verify()
	left, err := filepath.Glob(filepath.Join(restored, "*", ".bcm-restore-*"))
	if err != nil || len(left) > 0 {
		t.Errorf("left over: %v %v", left, err)
	}
}

func TestSecondBackup(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	dir := t.TempDir()
	writeRandomFiles(t, dir, 100, 10_000)
	first := w.backup(dir)
	writeFiles(t, dir, map[string]string{"d00/f00000": "changed", "new": "new"})

	second := w.backup(dir)

	// kopia's own count doesn't include unchanged files.
	wantEqual(t, "second.Files", second.Files, 101)
	if second.NewFiles > 2+1 {
		t.Fatalf("second.NewFiles: got %v, want at most %v", second.NewFiles, 2+1)
	}
	if second.NewBytes > first.NewBytes/10 {
		t.Fatalf("second.NewBytes: got %v, want at most %v", second.NewBytes, first.NewBytes/10)
	}

	// Another node continues from the snapshots of this one.
	other := w.as("n2", 3)
	third, err := other.engine.Backup(
		t.Context(),
		other.repo,
		fsm.Source{Paths: []string{dir}},
		backup.BackupOptions{Client: "c1", Task: "t1"},
		nil,
	)
	noError(t, err)
	wantEqual(t, "on another node: third.NewFiles", third.NewFiles, 0)
	wantEqual(t, "on another node: third.Files", third.Files, 101)

	all := w.list(backup.Filter{Client: "c1", Task: "t1"})
	wantEqual(t, "listed: len(all)", len(all), 3)
	wantEqual(t, "listed: all[0].ID", all[0].ID, first.ID)
	wantEqual(t, "listed: all[2].ID", all[2].ID, third.ID)

	assertSameTree(t, dir, w.restore(third.ID))
}

func TestSeveralPaths(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	base := t.TempDir()
	writeFiles(t, base, map[string]string{
		"one/data/f": "1",
		"two/data/f": "2",
		"etc/passwd": "root",
		"log":        "one file",
	})

	snap := w.backup(filepath.Join(base, "one/data"), filepath.Join(base, "two/data"),
		filepath.Join(base, "etc"), filepath.Join(base, "log"))
	root, err := w.engine.Browse(t.Context(), w.repo, snap.ID, "/")
	if err != nil {
		t.Fatal(err)
	}

	prefix := strings.ReplaceAll(strings.Trim(base, "/"), "/", "_")
	got := names(root)
	if len(root) != 4 ||
		!strings.Contains(got, prefix+"_one_data") ||
		!strings.Contains(got, "etc") ||
		!strings.Contains(got, "log") {
		t.Errorf("root: %s", got)
	}

	restored := w.restore(snap.ID)
	assertSameTree(t, filepath.Join(base, "two/data"), filepath.Join(restored, prefix+"_two_data"))
	assertSameTree(t, filepath.Join(base, "etc"), filepath.Join(restored, "etc"))

	// If the only path is a file, the root contains this file.
	single := w.backup(filepath.Join(base, "log"))
	content, err := os.ReadFile(filepath.Join(w.restore(single.ID), "log"))
	if err != nil || string(content) != "one file" {
		t.Errorf("the restored file has %q (%v), want %q", content, err, "one file")
	}
	// If the source path itself is a link, it is followed.
	if err := os.Symlink("one/data", filepath.Join(base, "ln")); err != nil {
		t.Fatal(err)
	}

	linked := w.backup(filepath.Join(base, "ln"))
	assertSameTree(t, filepath.Join(base, "one/data"), w.restore(linked.ID))
}

func TestMissingAndInvalidSources(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	base := t.TempDir()
	writeFiles(t, base, map[string]string{"d/file": "f", "d/sub/file": "f"})
	d := filepath.Join(base, "d")
	if err := unix.Mkfifo(filepath.Join(d, "pipe"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := unix.Mknod(filepath.Join(d, "null"), unix.S_IFCHR|0o600, int(unix.Mkdev(1, 3))); err != nil {
		t.Logf("can't create a device: %v", err)
	}

	snap := w.backup(d, base+"/gone")
	wantEqual(t, "snap.WarningCount", snap.WarningCount, 1)
	wantEqual(t, "len(snap.Warnings)", len(snap.Warnings), 1)
	wantEqual(t, "snap.Warnings[0].String()", snap.Warnings[0].String(), base+"/gone: file does not exist")

	if snap.Files < 3 {
		t.Errorf("the rest is missing: %+v", snap)
	}
	listed := w.list(backup.Filter{})
	if len(listed) != 1 || listed[0].WarningCount != snap.WarningCount {
		t.Errorf("listed %+v", listed)
	}

	for name, c := range map[string]struct {
		source fsm.Source
		err    error
		text   string
	}{
		"vanished": {
			source: fsm.Source{Paths: []string{base + "/gone"}},
			err:    backup.ErrSource,
			text:   "gone does not exist; mount it",
		},
		"all vanished": {
			source: fsm.Source{Paths: []string{base + "/gone", base + "/too"}},
			err:    backup.ErrSource,
			text:   "too does not exist",
		},
		"relative": {
			source: fsm.Source{Paths: []string{"d"}},
			err:    backup.ErrSource,
			text:   "not an absolute path",
		},
		"device":  {source: fsm.Source{Paths: []string{"/dev/null"}}, err: backup.ErrSource, text: "a device"},
		"nothing": {source: fsm.Source{}, err: backup.ErrSource, text: "neither paths nor a command"},
		"no such program": {
			source: fsm.Source{Command: []string{"bcm-no-such-program"}, Name: "x"},
			err:    backup.ErrSource,
			text:   "not found",
		},
		"no name": {source: fsm.Source{Command: []string{"true"}}, err: backup.ErrSource, text: "needs a name"},
		"bad name": {
			source: fsm.Source{Command: []string{"true"}, Name: "../x"},
			err:    backup.ErrSource,
			text:   "isn't a valid file name",
		},
	} {
		_, err := w.engine.Backup(t.Context(), w.repo, c.source, backup.BackupOptions{}, nil)
		want(t, name, err, c.err)
		if err != nil && !strings.Contains(err.Error(), c.text) {
			t.Errorf("%s: error %v doesn't contain %q", name, err, c.text)
		}
	}
}

func TestUnreadableFile(t *testing.T) {
	w := newRepository(t, Options{})
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"a": "a", "secret": "s", "closed/f": "f"})

	if os.Geteuid() == 0 {
		for _, name := range []string{"secret", "closed"} {
			if err := cover(t, filepath.Join(dir, name)); err != nil {
				t.Skipf("SKIPPED: can't make files unreadable for root: %v", err)
			}
		}
	} else {
		for _, name := range []string{"secret", "closed"} {
			if err := os.Chmod(filepath.Join(dir, name), 0); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = os.Chmod(filepath.Join(dir, name), 0o700) })
		}
	}

	snap := w.backup(dir)
	wantEqual(t, "snap.Files", snap.Files, 1)
	wantEqual(t, "snap.WarningCount", snap.WarningCount, 2)
	wantEqual(t, "len(snap.Warnings)", len(snap.Warnings), 2)
	wantEqual(t, "snap.Warnings[0].Path", snap.Warnings[0].Path, "closed")
	wantEqual(t, "snap.Warnings[1].Path", snap.Warnings[1].Path, "secret")
}

// Create uses our hash algorithm. The repositories of the other tests use kopia's default, as
// old ones do.
func TestFormatOfNewRepository(t *testing.T) {
	t.Parallel()

	w := newTestEnv(t, Options{})
	if err := w.engine.Create(t.Context(), w.repo); err != nil {
		t.Fatal(err)
	}

	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"f": "text", "d/g": "other"})
	assertSameTree(t, dir, w.restore(w.backup(dir).ID))
	w.verify()

	h, err := w.engine.acquire(t.Context(), w.repo, modeCached)
	if err != nil {
		t.Fatal(err)
	}
	defer w.engine.release(h)

	if got := h.rep.ContentReader().ContentFormat().GetHashFunction(); got != "BLAKE3-256-128" {
		t.Errorf("the hash algorithm is %s", got)
	}
	text, err := os.ReadFile(w.blobs("kopia.repository")[0])
	if err != nil || !strings.Contains(string(text), kdf.PBKDF2) {
		t.Errorf("the key isn't derived with %s: %s, %v", kdf.PBKDF2, text, err)
	}
}

func TestMaxOpen(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{MaxOpen: 1})
	w.Allow("n1", "ns2", 3)
	second := w.repo
	second.Namespace = "ns2"
	if err := w.engine.Create(t.Context(), second); err != nil {
		t.Fatal(err)
	}

	for range 2 {
		for _, r := range []backup.Repo{w.repo, second} {
			if _, err := w.engine.Snapshots(t.Context(), r, backup.Filter{}); err != nil {
				t.Error(err)
			}
		}
	}

	w.engine.mu.Lock()
	defer w.engine.mu.Unlock()

	if len(w.engine.open) != 1 {
		t.Errorf("%d repositories are open", len(w.engine.open))
	}
}

func TestAsOf(t *testing.T) {
	w := newRepository(t, Options{})
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"f": "before"})
	first := w.backup(dir)
	before := time.Now()
	writeFiles(t, dir, map[string]string{"f": "encrypted!"})
	second := w.backup(dir)

	if _, err := w.engine.Forget(t.Context(), w.repo, first.ID); err != nil {
		t.Fatal(err)
	}
	all := w.list(backup.Filter{})
	if len(all) != 1 || all[0].ID != second.ID {
		t.Fatalf("current state: %+v", all)
	}

	past := *w
	past.repo.AsOf = before
	all = past.list(backup.Filter{})
	if len(all) != 1 || all[0].ID != first.ID {
		t.Fatalf("earlier state: %+v", all)
	}

	got, err := os.ReadFile(filepath.Join(past.restore(first.ID), "f"))
	if err != nil || string(got) != "before" {
		t.Errorf("restored %q, %v", got, err)
	}

	_, err = past.engine.Backup(
		t.Context(),
		past.repo,
		fsm.Source{Paths: []string{dir}},
		backup.BackupOptions{},
		nil,
	)
	if err == nil {
		t.Error("a backup to an earlier state succeeded")
	}
}

// Read access is enough to read any repository. kopia compacts manifests when there are
// sixteen, and tried that for readers, too, which then failed because they may not write.
func TestReadOnlyAccess(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	w.Allow("n2", ns, storage.Read)
	dir, reader := t.TempDir(), newEngine(t, Options{})
	repo := w.repo

	repo.HTTP, repo.CacheDir = w.Client("n2"), t.TempDir()
	for i := range 20 {
		writeFiles(t, dir, map[string]string{"file": strconv.Itoa(i)})
		id := w.backup(dir).ID
		if i < 12 {
			continue
		}

		all, err := reader.Snapshots(t.Context(), repo, backup.Filter{})
		if err != nil || len(all) != i+1 {
			t.Errorf("after %d backups: %d are listed, %v", i+1, len(all), err)
		}

		_, err = reader.Verify(
			t.Context(),
			repo,
			backup.VerifyOptions{Percent: 100, Snapshots: []backup.SnapshotID{id}},
			nil,
		)
		if err != nil {
			t.Errorf("after %d backups: %v", i+1, err)
		}
	}
}
