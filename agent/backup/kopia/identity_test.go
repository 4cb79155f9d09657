package kopia

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
	"bcm/internal/filename"
	"bcm/internal/test/testenv"
)

func noError(t *testing.T, errs ...error) {
	t.Helper()
	for _, err := range errs {
		if err != nil {
			t.Fatal(err)
		}
	}
}

// loopDisk is a mounted image of a file system.
type loopDisk struct {
	t                *testing.T
	image, dir, kind string
}

func newLoopDisk(t *testing.T, dir, kind string, options ...string) *loopDisk {
	t.Helper()
	_, err := exec.LookPath("mkfs." + kind)
	if err != nil || unix.Access("/dev/loop-control", unix.W_OK) != nil {
		t.Skipf("SKIPPED: this needs root, loop devices and mkfs.%s", kind)
	}

	d := &loopDisk{t, filepath.Join(t.TempDir(), "image"), dir, kind}
	noError(t, os.MkdirAll(dir, 0o755), os.WriteFile(d.image, nil, 0o600), os.Truncate(d.image, 300<<20))
	d.run("mkfs."+kind, append(options, "-q", d.image)...)
	d.mount()
	t.Cleanup(d.unmount)

	return d
}

func (d *loopDisk) run(name string, args ...string) string {
	d.t.Helper()
	out, err := exec.CommandContext(d.t.Context(), name, args...).CombinedOutput()
	if err != nil {
		d.t.Fatalf("%s: %v: %s", name, err, out)
	}

	return strings.TrimSpace(string(out))
}

// mount mounts the image from a new device, in place of its current one.
func (d *loopDisk) mount() {
	mounted := attributes.IsMount(unix.AT_FDCWD, d.dir)
	if mounted {
		noError(d.t, d.endWrites())
	}

	device := d.run("losetup", "--find", "--show", d.image)
	defer d.run("losetup", "--detach", device) // takes effect when the mount ends

	if mounted {
		d.unmount()
	}

	noError(d.t, unix.Mount(device, d.dir, d.kind, 0, ""))
}

// endWrites writes everything back. Unmounting doesn't, if the namespace of another test has copied the mount.
func (d *loopDisk) endWrites() error {
	return unix.Mount("", d.dir, "", unix.MS_REMOUNT|unix.MS_RDONLY, "")
}

func (d *loopDisk) unmount() {
	_ = d.endWrites() // fails after a power cut, which has ended them too
	noError(d.t, unix.Unmount(d.dir, 0))
}

// writeLinked creates a file with a fixed time and two names: path and path+"2".
func writeLinked(path, content string) error {
	at := time.Unix(1_700_000_000, 0)
	return errors.Join(os.WriteFile(path, []byte(content), 0o644), os.Chtimes(path, at, at), os.Link(path, path+"2"))
}

func (w *testEnv) restoreTo(id backup.SnapshotID, at string, to backup.Target) backup.RestoreStats {
	w.t.Helper()
	stats, err := w.engine.Restore(w.t.Context(), w.repo, id, at, to, nil)
	if err != nil || stats.ProblemCount > 0 {
		w.t.Fatalf("restore of %q: got %v, %v; want no problems", at, err, stats.Problems)
	}

	return stats
}

// identical compares in both directions, because rsync doesn't notice surplus hard links.
func identical(t *testing.T, want, got string) {
	t.Helper()
	sameByRsync(t, want, got)
	sameByRsync(t, got, want)
}

// Trees on file systems with equal inode numbers and changing device numbers come back as they
// were: after partial restores, by an exact restore over an earlier state, and if an inode is used
// again during the backup.
func TestRandomTreesOnSeveralDisks(t *testing.T) {
	eachSeedAndBackend(t, testenv.Size(1, 6), 0, func(t *testing.T, seed uint64, s *storagetest.Storage) {
		f := newRandomTree(t, seed)
		var disks []*loopDisk
		for _, name := range []string{"one", "two"} {
			d := newLoopDisk(t, filepath.Join(f.root, name), "ext4", "-I", "256")
			for i := range 8 {
				f.try(writeLinked(fmt.Sprintf("%s/%d-", d.dir, i), pickOne(f, []string{name, "all"})))
			}
			disks, f.dirs = append(disks, d), append(f.dirs, d.dir)
		}

		for range 40 {
			f.grow()
		}

		f.decorate(f.root)

		w := newRepositoryOn(t, s, Options{ctimeResolution: 20 * time.Millisecond})
		exact := backup.Target{Dir: t.TempDir(), Exact: true, Overwrite: fsm.Always}
		for range 3 {
			source := fsm.Source{Paths: []string{f.root}}
			snap, err := w.engine.Backup(t.Context(), w.repo, source, backup.BackupOptions{RecheckPercent: 50}, nil)
			if err != nil || snap.WarningCount > 0 {
				t.Fatalf("got %v, %v; want a complete backup", err, snap.Warnings)
			}

			to := filepath.Join(t.TempDir(), "new", "tree")
			for range 3 {
				path := pickOne(f, slices.Concat(f.files, f.dirs[1:]))
				if _, err := os.Lstat(path); err == nil {
					only := []string{filename.Stored(strings.TrimPrefix(path, f.root)), "one/0-2"}
					w.restoreTo(snap.ID, "/", backup.Target{Dir: to, Only: only})
				}
			}

			w.restoreTo(snap.ID, "/", backup.Target{Dir: to})
			identical(t, f.root, to)

			w.restoreTo(snap.ID, "/", exact)
			identical(t, f.root, exact.Dir)

			for _, d := range disks {
				d.mount()
			}

			for range 15 {
				f.change()
			}
		}

		checkReusedInode(t, pickOne(f, []string{"old", "new"}), f.root)
	})
}

// A file that gets the inode of a deleted one during the backup stays a file of its own, even if
// nothing else tells them apart.
func TestReusedInode(t *testing.T) {
	for _, content := range []string{"old", "new"} {
		t.Run(content, func(t *testing.T) { checkReusedInode(t, content, t.TempDir()) })
	}
}

// bindMount shows a tree with all its file systems at a second place, until the test ends.
func bindMount(t *testing.T, from, to string) {
	noError(t, unix.Mount(from, to, "", unix.MS_BIND|unix.MS_REC, ""))
	t.Cleanup(func() { noError(t, unix.Unmount(to, unix.MNT_DETACH)) })
	noError(t, unix.Mount("", to, "", unix.MS_PRIVATE|unix.MS_REC, ""))
}

// checkReusedInode backs up and restores a linked file, the tree between, and another linked file
// that gets the inode of the first one meanwhile.
func checkReusedInode(t *testing.T, content, between string) {
	dir := newLoopDisk(t, t.TempDir(), "ext4", "-I", "256").dir
	expected := t.TempDir()
	for _, name := range []string{"/a", "/b", "/c"} {
		noError(t, os.Mkdir(dir+name, 0o755), os.Mkdir(expected+name, 0o755))
	}

	bindMount(t, between, dir+"/b")
	bindMount(t, between, expected+"/b")
	noError(t, writeLinked(dir+"/a/f", "old"))
	noError(t, writeLinked(expected+"/a/f", "old"), writeLinked(expected+"/c/f", content))

	var was, is unix.Stat_t
	noError(t, unix.Stat(dir+"/a/f", &was))
	steps := 0
	w := newRepository(t, Options{
		Parallel:        1,
		ctimeResolution: 20 * time.Millisecond,
		testHook: func() {
			if steps++; steps != 6 { // after one for a, and two for each name in it
				return
			}

			err := errors.Join(os.Remove(dir+"/a/f"), os.Remove(dir+"/a/f2"), writeLinked(dir+"/a/f", content),
				os.Rename(dir+"/a/f", dir+"/c/f"), os.Rename(dir+"/a/f2", dir+"/c/f2"), unix.Stat(dir+"/c/f", &is))
			if err != nil {
				t.Error(err)
			}
		},
	})

	got := w.restore(w.backup(dir+"/a", dir+"/b", dir+"/c").ID)
	if is.Ino != was.Ino {
		t.Fatalf("got inode %d, want %d again", is.Ino, was.Ino)
	}

	for _, name := range []string{"", "/a", "/b", "/c"} {
		info, err := os.Stat(got + name)
		noError(t, err)
		noError(t, os.Chtimes(expected+name, info.ModTime(), info.ModTime()))
	}

	identical(t, expected, got)
}

// An existing file with the right size and time, but other content, is neither linked nor lost.
func TestLinksToExistingFiles(t *testing.T) {
	w, dir := newRepository(t, Options{}), t.TempDir()
	noError(t, writeLinked(dir+"/f", "old"))
	id := w.backup(dir).ID

	for existing, missing := range map[string]string{"/f": "/f2", "/f2": "/f"} {
		to := t.TempDir()
		noError(t, writeLinked(to+"/f", "new"), os.Remove(to+missing))
		w.restoreTo(id, "/", backup.Target{Dir: to})

		for name, want := range map[string]string{existing: "new", missing: "old"} {
			if got, err := os.ReadFile(to + name); string(got) != want {
				t.Errorf("%s: got %q, %v; want %q", name, got, err, want)
			}
		}
	}
}
