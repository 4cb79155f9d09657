package kopia

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/fsm"
	"bcm/internal/test/testenv/slowfs"
)

// opensOfBackup makes a backup that must have the files of the source, and returns how many it has opened.
func (w *testEnv) opensOfBackup(source slowSource) (backup.Snapshot, int) {
	w.t.Helper()
	snap, counters := w.countedBackup(source.Mount, source.path, 0)
	assertSameTree(w.t, source.disk, w.restore(snap.ID))

	return snap, counters.ByKind["open"]
}

func TestCacheOfAMountHidesNoChange(t *testing.T) {
	w := newRepository(t, Options{})
	source := newSlowSource(t, 2, 10, slowfs.Options{Cache: time.Hour})
	w.opensOfBackup(source)

	writeFiles(t, source.disk, map[string]string{"d000/f00000": "new and longer", "d001/f00001": "x"})
	_, opens := w.opensOfBackup(source)
	wantEqual(t, "opened files", opens, 2)
}

func TestRenamedFolderIsNotReadAgain(t *testing.T) {
	w := newRepository(t, Options{})
	source := newSlowSource(t, 6, 60, slowfs.Options{})
	writeFiles(t, source.disk, map[string]string{"d000/below/file": "deep"})
	w.opensOfBackup(source)

	in := func(name string) string { return filepath.Join(source.disk, name) }
	noError(t, errors.Join(os.Rename(in("d000"), in("first")), os.Rename(in("d003"), in("second"))))
	writeFiles(t, source.disk, map[string]string{"second/added": "new"})

	_, opens := w.opensOfBackup(source)
	wantEqual(t, "opened files", opens, 1)
}

// Without change times, a copy has the same state as its original, except for the inode numbers.
func TestShareWithoutChangeTimes(t *testing.T) {
	w := newRepository(t, Options{})
	source := newSlowSource(t, 2, 10, slowfs.Options{NoChangeTimes: true})
	onDisk := func(script string) { shellIn(t, source.disk, script) }

	onDisk("touch -d 2024-01-01T10:00:00.5 */*")
	w.opensOfBackup(source)

	onDisk("mkdir copy; cp -a d00? copy; rm -r d00?; mv copy/* .; rmdir copy")
	snap, opens := w.opensOfBackup(source)
	wantEqual(t, "files opened as a sample after new inode numbers", opens, 8)
	wantNote(t, snap, "10 files counted as unchanged without a change time")

	// The folder only looks like the one that has vanished.
	onDisk("cp -a d001 other; rm -r d001; printf x >other/f00001; touch -r other/f00003 other/f00001")
	_, opens = w.opensOfBackup(source)
	wantEqual(t, "opened files of another folder", opens, 5)
}

func TestFailedOperationsOnAShareAreTriedAgain(t *testing.T) {
	t.Parallel() // it waits between the attempts
	w := newRepository(t, Options{})
	source := newSlowSource(t, 2, 10, slowfs.Options{Ghosts: true})
	writeFiles(t, source.disk, map[string]string{"d000/file.ghost-once": "a", "folder.ghost-once/inner": "b"})

	w.opensOfBackup(source)
}

func TestOwnersThatAServerIgnoresAreReported(t *testing.T) {
	share := slowfs.StartForTest(t, 0).MountForTest(t, t.TempDir(), slowfs.Options{IgnoresChown: true})
	w, dir := newRepository(t, Options{}), t.TempDir()
	writeFiles(t, dir, map[string]string{"of root": "", "file": "", "folder/of root": ""})
	noError(t, os.Symlink("file", filepath.Join(dir, "link")))

	for _, name := range []string{"file", "folder", "link"} {
		noError(t, os.Lchown(filepath.Join(dir, name), 1234, 1234))
	}

	target := backup.Target{Dir: filepath.Join(share.Dir, "to"), Overwrite: fsm.Never}
	stats, err := w.engine.Restore(t.Context(), w.repo, w.backup(dir).ID, "/", target, nil)
	noError(t, err)

	if !strings.Contains(fmt.Sprint(stats.Problems), "owners (3,") {
		t.Errorf("got the problems %v, want three lost owners", stats.Problems)
	}
}

func TestSnapshotFoldersOfFileServers(t *testing.T) {
	w := newRepository(t, Options{})
	dir, files := t.TempDir(), map[string]string{"kept": "", "my.snapshot/kept": ""}
	for _, name := range []string{".snapshot", "~snapshot", "#snapshot", "@Recently-Snapshot"} {
		files["share/"+name+"/monday/file"] = ""
	}

	writeFiles(t, dir, files)
	share := slowfs.StartForTest(t, 0).MountForTest(t, dir, slowfs.Options{})

	for folder, want := range map[string]int64{share.Dir: 2, dir: 6} { // on a local disk, a name says nothing
		source := fsm.Source{Paths: []string{folder}, ExcludeSnapshots: true}
		snap, err := w.engine.Backup(t.Context(), w.repo, source, backup.BackupOptions{}, nil)
		noError(t, err)
		wantEqual(t, "files of "+folder, snap.Files, want)
	}
}

// Each of two names that the target takes for one is either restored with its own content, or reported.
func TestNamesThatTheTargetCannotTellApart(t *testing.T) {
	target := mountExFAT(t)
	w := newRepository(t, Options{})
	dir := t.TempDir()
	files := map[string]string{
		"README": "UPPER", "readme": "lower", "Photos/a.jpg": "first", "photos/a.jpg": "other",
		"sub/NOTE": "one", "sub/note": "two",
	}

	writeFiles(t, dir, files)
	snap := w.backup(dir)

	for _, rule := range []fsm.Overwrite{fsm.Never, fsm.Always, fsm.IfNewer, fsm.Beside} {
		to := backup.Target{Dir: filepath.Join(target, string(rule)), Overwrite: rule}
		for range 2 { // the second time, the names exist from the start
			stats, err := w.engine.Restore(t.Context(), w.repo, snap.ID, "/", to, nil)
			want(t, string(rule), err, backup.ErrTarget)
			wantEqual(t, "reported names", strings.Count(fmt.Sprint(stats.Problems), "ignores case"), 3)

			restored := 0
			for name := range listTree(t, to.Dir) {
				if got, err := os.ReadFile(filepath.Join(to.Dir, name)); err == nil {
					wantEqual(t, name, string(got), files[name])
					restored++
				}
			}

			wantEqual(t, "restored files", restored, 3)
		}
	}
}

func TestRestoreReplacesNoDevice(t *testing.T) {
	w := newRepository(t, Options{})
	dir, target := t.TempDir(), t.TempDir()
	writeFiles(t, dir, map[string]string{"disk": "image"})
	if err := unix.Mknod(filepath.Join(target, "disk"), unix.S_IFBLK, 0); err != nil {
		t.Skipf("needs the right to make devices: %v", err)
	}

	to := backup.Target{Dir: target, Overwrite: fsm.Always}
	_, err := w.engine.Restore(t.Context(), w.repo, w.backup(dir).ID, "/", to, nil)
	if err == nil || !strings.Contains(err.Error(), "dd of=") {
		t.Errorf("got %v, want an error that says how to write to a device", err)
	}
}

// With the splitter of the repository, each changed place would cost several MiB.
func TestSmallChangesInImagesAndDumps(t *testing.T) {
	const size, changes, mostForEach = 24 << 20, 3, 1100 << 10

	w := newTestEnv(t, Options{})
	noError(t, w.engine.Create(t.Context(), w.repo))

	for seed, name := range []string{"disk.raw", "output of a command"} {
		path := filepath.Join(t.TempDir(), name)
		source := fsm.Source{Paths: []string{filepath.Dir(path)}}
		if seed == 1 {
			source = fsm.Source{Command: []string{"cat", path}, Name: "dump"}
		}

		data := make([]byte, size)
		_, _ = rand.NewChaCha8([32]byte{byte(seed)}).Read(data) // it never fails

		store := func(o backup.BackupOptions) backup.Snapshot {
			snap, err := w.engine.Backup(t.Context(), w.repo, source, o, nil)
			noError(t, err)
			wantEqual(t, name+": warnings", snap.WarningCount, 0)

			return snap
		}

		noError(t, os.WriteFile(path, data, 0o600))
		store(backup.BackupOptions{})
		for i := range changes {
			data[i*size/changes+1<<20]++
		}

		noError(t, os.WriteFile(path, data, 0o600))
		snap := store(backup.BackupOptions{})
		if snap.NewBytes > changes*mostForEach {
			t.Errorf("%s: got %d new bytes, want at most %d", name, snap.NewBytes, changes*mostForEach)
		}

		// Reading it again, and comparing it in a restore, must cut it in the same way.
		store(backup.BackupOptions{Full: true})
		to := backup.Target{Dir: w.restore(snap.ID), Overwrite: fsm.Always}
		stats, err := w.engine.Restore(t.Context(), w.repo, snap.ID, "/", to, nil)
		noError(t, err)

		if got := told(stats); !strings.HasPrefix(got, "same 1") {
			t.Errorf("%s: a second restore got %q, want the same file", name, got)
		}
	}
}
