package kopia

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/fsm"
)

// mountExFAT returns a directory on an exFAT file system. It supports no owners, permissions,
// links, pipes or extended attributes.
func mountExFAT(t *testing.T) string {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("mounting requires root")
	}

	for _, tool := range []string{"mkfs.exfat", "mount.exfat-fuse", "losetup"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("%v; it is in the packages exfatprogs, exfat-fuse and mount", err)
		}
	}

	run := func(name string, args ...string) string {
		out, err := exec.Command(name, args...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v: %s", name, err, out)
		}
		return strings.TrimSpace(string(out))
	}

	image := filepath.Join(t.TempDir(), "image")
	dir := t.TempDir()
	if err := os.WriteFile(image, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(image, 32<<20); err != nil {
		t.Fatal(err)
	}

	run("mkfs.exfat", image)
	device := run("losetup", "--find", "--show", image)
	defer run("losetup", "--detach", device) // takes effect when the mount ends, also if the test is killed

	run("mount.exfat-fuse", device, dir)
	t.Cleanup(func() {
		if err := unix.Unmount(dir, 0); err != nil {
			t.Error(err)
		}
	})

	return dir
}

// A restore to a file system without owners, permissions and links restores what is possible,
// and has one warning that lists the rest by kind.
func TestRestoreToExFAT(t *testing.T) {
	target := mountExFAT(t)
	w := newRepository(t, Options{})
	dir := t.TempDir()
	files := map[string]string{
		"private":          "of somebody",
		"sub/deep/program": "#!/bin/sh",
		"sub/Ümlaut":       "ä",
		"empty":            "",
		"linked":           "twice",
	}

	writeFiles(t, dir, files)
	when := time.Date(2020, 1, 2, 3, 4, 5, 678, time.UTC)
	for name := range files {
		path := filepath.Join(dir, name)
		if err := os.Chown(path, 1000, 1001); err != nil {
			t.Fatal(err)
		}
		if err := os.Chmod(path, 0o640); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(path, when, when); err != nil {
			t.Fatal(err)
		}
	}

	if err := unix.Setxattr(filepath.Join(dir, "private"), "user.note", []byte("x"), 0); err != nil {
		t.Fatal(err)
	}
	if err := os.Link(filepath.Join(dir, "linked"), filepath.Join(dir, "other name")); err != nil {
		t.Fatal(err)
	}

	files["other name"] = "twice"
	if err := os.Symlink("private", filepath.Join(dir, "symlink")); err != nil {
		t.Fatal(err)
	}
	if err := unix.Mkfifo(filepath.Join(dir, "pipe"), 0o600); err != nil {
		t.Fatal(err)
	}

	snap := w.backup(dir)
	stats, err := w.engine.Restore(t.Context(), w.repo, snap.ID, "/",
		backup.Target{Dir: filepath.Join(target, "to"), Overwrite: fsm.Never}, nil)
	noError(t, err)
	wantEqual(t, "len(stats.Problems)", len(stats.Problems), 1)
	wantEqual(t, "stats.Files", stats.Files, int64(len(files)))

	for _, kind := range []string{
		"owners (",
		"permissions (",
		"extended attributes (1, the first: private)",
		"hard links (1",
		"symbolic links (1",
		"pipes, sockets and devices (1",
	} {
		if !strings.Contains(stats.Problems[0].Reason, kind) {
			t.Errorf("%s: not in %q", kind, stats.Problems[0].Reason)
		}
	}

	for name, want := range files {
		path := filepath.Join(target, "to", name)
		got, err := os.ReadFile(path)
		info, statErr := os.Stat(path)
		wantEqual(t, name+": err", err, nil)
		wantEqual(t, name+": statErr", statErr, nil)
		wantEqual(t, name+": got", string(got), want)
		if info.ModTime().Sub(when).Abs() > 2*time.Second {
			t.Fatalf("%s: got the time %v, want %v within two seconds", name, info.ModTime(), when)
		}
	}

	writeFiles(t, filepath.Join(target, "to"), map[string]string{"private": "changed since"})
	for _, c := range []struct {
		rule fsm.Overwrite
		want string
	}{
		{fsm.Never, "skipped 1 private; same 5 empty linked other name sub/deep/program sub/Ümlaut"},
		{fsm.Beside, "beside 1 private.restored-T; same 5 empty linked other name sub/deep/program sub/Ümlaut"},
		{fsm.Beside, "beside 1 private.restored-T; same 5 empty linked other name sub/deep/program sub/Ümlaut"},
	} {
		stats, err := w.engine.Restore(t.Context(), w.repo, snap.ID, "/",
			backup.Target{Dir: filepath.Join(target, "to"), Overwrite: c.rule, Stamp: "T"}, nil)
		got := told(stats)
		if err != nil || got != c.want {
			t.Errorf("again with %s: %s, %v, want %s", c.rule, got, err, c.want)
		}
	}
}
