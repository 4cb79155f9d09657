package kopia

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/fsm"
	"bcm/internal/panics"
)

// wantContent backs up a source, and checks its regular files and parts of its notes.
func (w *testEnv) wantContent(s fsm.Source, want string, notes ...string) backup.Snapshot {
	w.t.Helper()

	snap, err := w.engine.Backup(w.t.Context(), w.repo, s, backup.BackupOptions{}, nil)
	if err != nil {
		w.t.Fatal(err)
	}

	var files []string
	visit := func(rel string, e backup.Entry, _ func() (io.ReadCloser, error)) error {
		if e.Mode.IsRegular() {
			files = append(files, rel)
		}
		return nil
	}

	err = w.engine.Walk(w.t.Context(), w.repo, snap.ID, "/", visit)
	slices.Sort(files)
	got := strings.Join(files, " ")
	if err != nil || got != want {
		w.t.Errorf("%+v: got %q and %v, want %q", s, got, err, want)
	}

	for _, note := range notes {
		if !strings.Contains(strings.Join(snap.Notes, "\n"), note) {
			w.t.Errorf("got the notes %q, want %q", snap.Notes, note)
		}
	}

	return snap
}

// mountedTree runs a script in a new tmpfs, which is unmounted with everything in it after the
// test.
func mountedTree(t *testing.T, script string, tools ...string) string {
	t.Helper()
	for _, tool := range tools {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip(err)
		}
	}

	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size=64m"); err != nil {
		t.Skipf("mounting requires root: %v", err)
	}
	t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) })

	cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()

	const mountFailure = 32
	if cmd.ProcessState.ExitCode() == mountFailure {
		t.Skipf("this kernel can't mount it: %s", out)
	}
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	return dir
}

func TestSnapshotsImagesAndContainers(t *testing.T) {
	dir := mountedTree(t, `
		mkdir m low empty; touch low/f
		truncate -s 120M disk; mkfs.btrfs -q disk; mount -o loop disk m
		mksquashfs low image -quiet -processors 1
		cd m; mkdir -p etc snap/core/1 docker/overlay2/x/merged project/.snapshots .snapshots/1
		btrfs subvolume create home; touch home/f project/.snapshots/f
		btrfs subvolume snapshot -r . daily
		btrfs subvolume snapshot . .snapshots/1/snapshot
		btrfs subvolume snapshot home clone
		btrfs subvolume create frozen; touch frozen/f; btrfs property set frozen ro true
		mount -o loop ../image snap/core/1
		for at in etc docker/overlay2/x/merged; do mount -t overlay -o lowerdir=../low:../empty none $at; done`,
		"mkfs.btrfs", "mksquashfs") + "/m"

	w := newRepository(t, Options{})

	w.wantContent(fsm.Source{Paths: []string{dir}, ExcludeSnapshots: true},
		"clone/f etc/f frozen/f home/f project/.snapshots/f",
		"/daily: left out because it is a snapshot",
		"/1/snapshot: left out because it is a snapshot",
		"/core/1: left out because it is a read-only image",
		"/merged: left out because it is the mount of a container")

	w.wantContent(fsm.Source{Paths: []string{dir + "/snap"}}, "core/1/f")
	w.wantContent(fsm.Source{Paths: []string{dir + "/daily"}, As: []string{dir}, ExcludeSnapshots: true},
		"project/.snapshots/f", dir+"/home: left out because it is a subvolume")
}

func TestPathsInsideOthers(t *testing.T) {
	dir := mountedTree(t, `
		for at in r/home r/usb r/mnt/disk; do mkdir -p $at; mount -t tmpfs none $at; touch $at/f; done
		cd r; mkdir etc mnt/disk/data; touch f etc/f home/junk mnt/disk/data/f; ln -s usb link`) + "/r"
	w := newRepository(t, Options{})

	for _, excludes := range [][]string{{dir + "/home/junk"}, {"junk", "/mnt", "home"}} {
		snap := w.wantContent(fsm.Source{
			Paths:         []string{dir + "/home", dir, dir + "/etc", dir + "/mnt/disk/data", dir + "/gone"},
			Exclude:       excludes,
			OneFileSystem: true,
		}, "etc/f f home/f mnt/disk/data/f", "/usb: left out")
		if snap.MissingPaths != 1 {
			t.Errorf("got %d missing paths, want 1", snap.MissingPaths)
		}
	}

	w.wantContent(fsm.Source{Paths: []string{dir, dir + "/link"}, OneFileSystem: true}, "link/f r/etc/f r/f")
}

func TestSourceStandsForAnotherPath(t *testing.T) {
	w, dir := newRepository(t, Options{}), t.TempDir()
	writeFiles(t, dir, map[string]string{"copy/report": "v1", "copy/a": "", "copy/b": "", "copy/c": "", "etc/f": ""})
	if err := os.Symlink("copy", dir+"/link"); err != nil {
		t.Fatal(err)
	}

	for want, more := range map[string][]string{"report": nil, "etc/f srv/report": {dir + "/etc"}} {
		snap := w.wantContent(fsm.Source{
			Paths:   append([]string{dir + "/link"}, more...),
			As:      append([]string{dir + "/srv"}, more...),
			Exclude: []string{dir + "/srv/a", dir + "/link/b", dir + "/copy/c", "*.bak"},
		}, want, `left out nothing: "*.bak"`)

		report := dir + "/srv/report"
		versions, err := w.engine.History(t.Context(), w.repo, []backup.SnapshotID{snap.ID}, report)
		if err != nil || len(versions) != 1 {
			t.Errorf("got the versions %v and %v, want one", versions, err)
		}

		_, err = w.engine.Restore(t.Context(), w.repo, snap.ID, report, backup.Target{ToOrigin: true}, nil)
		if err := errors.Join(err, os.Remove(report)); err != nil {
			t.Errorf("got %v, want the file at its original path", err)
		}
	}
}

// Wherever a backup panics, only that backup fails.
func TestPanicFailsOneBackup(t *testing.T) {
	var left atomic.Int64
	w := newRepository(t, Options{
		Parallel: 4,
		testHook: func() {
			if left.Add(-1) == 0 {
				panic("a bug")
			}
		},
	})

	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"a/f": "1", "b/f": "2", "c": "3"})

	for steps := range int64(9) {
		left.Store(steps + 1)
		_, err := w.engine.Backup(t.Context(), w.repo, fsm.Source{Paths: []string{dir}}, backup.BackupOptions{}, nil)
		if _, ok := errors.AsType[*panics.Error](err); !ok {
			t.Errorf("after %d steps: got %v, want the panic", steps, err)
		}
	}

	assertSameTree(t, dir, w.restore(w.backup(dir).ID))
}
