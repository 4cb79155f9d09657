package kopia

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/restore"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
)

var exactly = backup.Target{ToOrigin: true, Exact: true, Overwrite: fsm.Always}

// addLater creates files. The returned function checks that only those marked "stays" still exist.
func addLater(t *testing.T, dir string, files map[string]string) (check func()) {
	writeFiles(t, dir, files)

	return func() {
		t.Helper()
		for name, fate := range files {
			if _, err := os.Lstat(filepath.Join(dir, name)); (err == nil) != (fate == "stays") {
				t.Errorf("%q: got %v, want that it %s", name, err, fate)
			}
		}
	}
}

func TestExactRestore(t *testing.T) {
	for _, name := range []string{"one source", "two sources", "target"} {
		t.Run(name, func(t *testing.T) {
			w := newRepository(t, Options{})
			dir := t.TempDir() + "/a"
			outside := t.TempDir()
			writeFiles(t, dir, map[string]string{"file": "", "linked/f": "", "caf\xe9/f": "", "db/f": ""})
			writeFiles(t, dir+"/node", nodeFiles)

			source := fsm.Source{Paths: []string{dir}, Exclude: []string{"*.log", "!audit.log", dir + "/db/cache"}}
			at, to := "/", exactly
			if name != "one source" {
				source.Paths = append(source.Paths, t.TempDir())
			}

			if name == "target" {
				at = dir
				to.ToOrigin = false
				to.Dir = dir
			}

			snap, err := w.engine.Backup(t.Context(), w.repo, source, backup.BackupOptions{}, nil)
			noError(t, err, os.Remove(dir+"/file"), os.RemoveAll(dir+"/linked"))

			noError(t, os.Symlink(outside, dir+"/linked"), os.Symlink(outside, dir+"/link"))
			writeFiles(t, dir+"/new/node", nodeFiles)
			defer addLater(t, outside, map[string]string{"other": "stays"})()
			defer addLater(t, dir, map[string]string{
				"db/wal":         "goes",
				"db/cache/f":     "stays",
				"caf\xe9/\xff":   "goes",
				"file/sub/f":     "goes",
				"new/audit.log":  "goes",
				"new/error.log":  "stays",
				"new/node/state": "stays",
				"node/state":     "stays",
			})()

			before, dry := listTree(t, dir), to
			dry.DryRun = true
			preview := w.restoreTo(snap.ID, at, dry).Changes
			assertSameListing(t, before, listTree(t, dir))

			got := w.restoreTo(snap.ID, at, to).Changes
			if !reflect.DeepEqual(got, preview) || got[0].Count != 8 {
				t.Errorf("got %v, want 8 removed, as in the preview %v", got, preview)
			}
		})
	}
}

func TestExactRestoreOfOnePath(t *testing.T) {
	w, dir := newRepository(t, Options{}), t.TempDir()
	writeFiles(t, dir, map[string]string{"a/f": "", "b/f": ""})
	id := w.backup(dir).ID

	defer addLater(t, dir, map[string]string{"a/new": "goes", "b/new": "stays", "new": "stays"})()

	w.restoreTo(id, "/a", exactly)
	w.restoreTo(id, "/b/f", exactly)

	old := w.rewriteRoot(id, func(root *tree.Directory) { root.Root.Coverage = nil })
	_, err := w.engine.Restore(t.Context(), w.repo, old, "/", exactly, nil)
	wantRefusal(t, "a backup of an older version", err, restore.ErrNoCoverage)
}

func TestExactRestoreSeparatesLaterLinks(t *testing.T) {
	w := newRepository(t, Options{})
	dir := t.TempDir()
	to := t.TempDir()
	noError(t, writeLinked(dir+"/f", "same"), os.Remove(dir+"/f2"), writeLinked(dir+"/f2", "same"))
	noError(t, writeLinked(to+"/f", "same"))

	w.restoreTo(w.backup(dir).ID, "/", backup.Target{Dir: to, Exact: true, Overwrite: fsm.Always})
	identical(t, dir, to)
}

func TestExactRestoreKeepsUnreadFolders(t *testing.T) {
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"sub/f": ""})
	steps := 0
	w := newRepository(t, Options{
		Parallel: 1,
		testHook: func() {
			if steps++; steps == 3 { // the file is about to be opened; even root can't read it then
				noError(t, os.Remove(dir+"/sub/f"), os.Mkdir(dir+"/sub/f", 0o755))
			}
		},
	})

	id := w.backup(dir).ID

	defer addLater(t, dir, map[string]string{"sub/f/data": "stays", "sub/new": "goes"})()

	w.restoreTo(id, "/", exactly)
}

func TestExactRestoreAndMounts(t *testing.T) {
	for fate, oneFileSystem := range map[string]bool{"stays": true, "goes": false} {
		w, dir := newRepository(t, Options{}), t.TempDir()
		mount := func(from, name string, flags uintptr) {
			noError(t, os.MkdirAll(dir+name, 0o755))
			if err := unix.Mount(from, dir+name, "tmpfs", flags, ""); err != nil {
				t.Skip("SKIPPED: can't mount: ", err)
			}
			t.Cleanup(func() { noError(t, unix.Unmount(dir+name, 0)) })
		}

		mount("none", "/disk", 0)
		noError(t, os.Mkdir(dir+"/usb", 0o755))

		source := fsm.Source{Paths: []string{dir}, OneFileSystem: oneFileSystem}
		snap, err := w.engine.Backup(t.Context(), w.repo, source, backup.BackupOptions{}, nil)
		noError(t, err)

		mount("none", "/usb", 0)
		mount(t.TempDir(), "/new/bound", unix.MS_BIND)
		check := addLater(t, dir, map[string]string{"disk/f": fate, "usb/f": "stays", "new/bound/f": "stays"})
		w.restoreTo(snap.ID, "/usb", exactly)
		w.restoreTo(snap.ID, "/", exactly)
		check()
	}
}

func TestExactRestoreSparesADiskThatWasNotMounted(t *testing.T) {
	w, dir := newRepository(t, Options{}), t.TempDir()
	id := w.backup(dir).ID
	if err := unix.Mount("none", dir, "tmpfs", 0, ""); err != nil {
		t.Skip("SKIPPED: can't mount: ", err)
	}
	t.Cleanup(func() { noError(t, unix.Unmount(dir, 0)) })

	defer addLater(t, dir, map[string]string{"f": "stays", "below/f": "stays"})()
	w.restoreTo(id, "/", backup.Target{Dir: dir, Exact: true})
}

func TestExactRestoreOfLinkedSource(t *testing.T) {
	w, dir := newRepository(t, Options{}), t.TempDir()
	noError(t, os.Mkdir(dir+"/data", 0o755), os.Symlink("data", dir+"/source"))
	id := w.backup(dir + "/source").ID

	defer addLater(t, dir, map[string]string{"data/f": "goes", "other/f": "stays"})()

	w.restoreTo(id, "/", exactly)

	noError(t, os.Remove(dir+"/source"), os.Symlink("other", dir+"/source"))
	_, err := w.engine.Restore(t.Context(), w.repo, id, "/", exactly, nil)
	want(t, "a link that leads elsewhere now", err, backup.ErrTarget)
}

func TestExactRestoreKeepsNestedSourceThatWasMissing(t *testing.T) {
	w, dir := newRepository(t, Options{}), t.TempDir()
	writeFiles(t, dir, map[string]string{"f": ""})

	source := fsm.Source{Paths: []string{dir, dir + "/db"}, OneFileSystem: true}
	snap, err := w.engine.Backup(t.Context(), w.repo, source, backup.BackupOptions{}, nil)
	noError(t, err)

	defer addLater(t, dir, map[string]string{"db/data": "stays", "new": "goes"})()

	w.restoreTo(snap.ID, "/", exactly)
}

func TestExactRestoreRefusesBackupThatMayLackMovedFiles(t *testing.T) {
	dir, outside := t.TempDir(), t.TempDir()
	writeFiles(t, dir, map[string]string{"f": ""})

	for i := range 500 {
		writeFiles(t, outside, map[string]string{fmt.Sprint(i): ""})
	}

	newRepository(t, Options{ctimeResolution: 20 * time.Millisecond}).backup(outside) // the files are old after that

	var moved atomic.Int32
	moveOne := func() {
		name := fmt.Sprint("/", moved.Add(1))
		if err := os.Rename(outside+name, dir+name); err != nil {
			t.Error(err)
		}
	}

	w := newRepository(t, Options{Parallel: 1, ctimeResolution: 20 * time.Millisecond, testHook: moveOne})

	_, err := w.engine.Restore(t.Context(), w.repo, w.backup(dir).ID, "/", exactly, nil)
	wantRefusal(t, "exact restore", err, restore.ErrFilesMoved)
}

func TestExactRestoreRefusesAnotherFileSystemAtItsOrigin(t *testing.T) {
	for _, source := range []string{"", "/data"} {
		w, dir := newRepository(t, Options{}), t.TempDir()
		writeFiles(t, dir, map[string]string{"data/log": "stray"})
		id := w.backup(dir + source).ID
		if err := unix.Mount("none", dir, "tmpfs", 0, ""); err != nil {
			t.Skip("SKIPPED: can't mount: ", err)
		}
		t.Cleanup(func() { noError(t, unix.Unmount(dir, 0)) })

		writeFiles(t, dir, map[string]string{"data/real": "needed"})
		_, err := w.engine.Restore(t.Context(), w.repo, id, "/", exactly, nil)
		want(t, "the restore of "+source, err, backup.ErrTarget)
		wantEqual(t, "it names the disk", strings.Contains(err.Error(), dir+" was not mounted"), true)
	}
}
