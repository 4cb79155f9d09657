package kopia

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/fsm"
)

// If directories are renamed during a backup, it still contains all files that existed the
// whole time.
func TestDirectoriesMoveDuringBackup(t *testing.T) {
	for name, move := range map[string]func(base string) error{
		"source": func(base string) error {
			return os.Rename(base+"/source", base+"/source.old")
		},
		"parent of the source":               func(base string) error { return os.Rename(base, base+".old") },
		"all directories":                    rotate,
		"files to a directory that was read": gather,
	} {
		t.Run(name, func(t *testing.T) {
			w := newRepository(t, Options{Parallel: 2})
			base := filepath.Join(t.TempDir(), "base")
			dir := filepath.Join(base, "source")
			writeRandomFiles(t, dir, 500, 6_000) // three packs

			w.onPut("p", func(n int32) {
				if n == 1 {
					if err := move(base); err != nil {
						t.Error(err)
					}
				}
			})

			snap := w.backup(dir)
			w.Wrap(nil)
			if snap.WarningCount != 0 {
				t.Errorf("%v", snap.Warnings)
			}

			found := map[string]bool{}
			for path := range listTree(t, w.restore(snap.ID)) {
				if file := filepath.Base(path); strings.HasPrefix(file, "f") {
					found[file] = true
				}
			}

			if len(found) != 500 {
				t.Errorf("%d of 500 files are in the backup", len(found))
			}
		})
	}
}

// rotate renames each directory to the name of the next one.
func rotate(base string) error {
	for i := 49; i >= 0; i-- {
		err := os.Rename(fmt.Sprintf("%s/source/d%02d", base, i), fmt.Sprintf("%s/source/d%02d", base, i+1))
		if err != nil {
			return err
		}
	}

	return nil
}

// gather moves all files to two directories in turn. One of them was read already and the other
// wasn't.
func gather(base string) error {
	all, err := filepath.Glob(base + "/source/*/f*")
	if err != nil {
		return err
	}

	for i, path := range all {
		if err := os.Rename(path, fmt.Sprintf("%s/source/d%02d/%s", base, i%2*49, filepath.Base(path))); err != nil {
			return err
		}
	}

	return nil
}

// A file that changes while it is read is read again.
func TestFileChangesOnce(t *testing.T) {
	w := newRepository(t, Options{Parallel: 1})
	dir := t.TempDir()
	writeRandomFiles(t, dir, 1, 4<<20) // four packs
	w.onPut("p", func(n int32) {
		if n == 1 {
			overwrite(t, filepath.Join(dir, "d00", "f00000"), 'x')
		}
	})

	snap := w.backup(dir)
	w.Wrap(nil)
	if snap.WarningCount != 0 {
		t.Errorf("%v", snap.Warnings)
	}

	assertSameTree(t, dir, w.restore(snap.ID))
}

// A file that changes all the time is stored with a warning, and the next backup reads it
// again.
func TestFileKeepsChanging(t *testing.T) {
	dir := t.TempDir()
	i := 0
	still := false
	w := newRepository(t, Options{
		Parallel:        1,
		ctimeResolution: 20 * time.Millisecond,
		testHook: func() {
			if i++; !still {
				overwrite(t, filepath.Join(dir, "d00", "f00000"), byte(i))
			}
		},
	})

	writeRandomFiles(t, dir, 1, 4<<20)
	snap := w.backup(dir)
	still = true

	if snap.WarningCount != 1 || snap.Warnings[0].String() != "d00/f00000: it changed while it was read" {
		t.Errorf("%v", snap.Warnings)
	}

	assertSameTree(t, dir, w.restore(w.backup(dir).ID))
}

// overwrite changes the beginning of a file.
func overwrite(t *testing.T, path string, with byte) {
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		t.Error(err)
		return
	}

	if _, err := file.WriteAt(bytes.Repeat([]byte{with}, 1000), 0); err != nil {
		t.Error(err)
	}
	if err := file.Close(); err != nil {
		t.Error(err)
	}
}

// Holes in files are neither read nor stored.
func TestHoles(t *testing.T) {
	w := newRepository(t, Options{})
	dir := t.TempDir()
	file, err := os.Create(filepath.Join(dir, "disk"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := file.WriteAt([]byte("in the middle"), 70<<20+5); err != nil {
		t.Fatal(err)
	}

	err = file.Truncate(100<<20 + 7)
	if err != nil || file.Close() != nil {
		t.Fatal(err)
	}

	var last backup.Event
	snap, err := w.engine.Backup(
		t.Context(),
		w.repo,
		fsm.Source{Paths: []string{dir}},
		backup.BackupOptions{},
		func(e backup.Event) { last = e },
	)
	noError(t, err)
	wantEqual(t, "snap.Bytes", snap.Bytes, 100<<20+7)
	wantEqual(t, "last.Bytes", last.Bytes, snap.Bytes)
	if used := w.used(); used > 200_000 {
		t.Errorf("%d bytes are stored", used)
	}

	assertSameTree(t, dir, w.restore(snap.ID))
}

// A full backup reads unchanged files, too. Other backups read a random share of them, to find
// damage that changes neither size nor times.
func TestUnchangedFilesAreReadOnRequest(t *testing.T) {
	w := newRepository(t, Options{})
	dir := t.TempDir()
	writeRandomFiles(t, dir, 20, 100)
	w.backup(dir)

	for name, c := range map[string]struct {
		opt backup.BackupOptions
		new int64
	}{
		"none":       {backup.BackupOptions{}, 0},
		"all, asked": {backup.BackupOptions{Full: true}, 20},
		"all, share": {backup.BackupOptions{RecheckPercent: 100}, 20},
	} {
		c.opt.Client, c.opt.Task = "c1", "t1"
		snap, err := w.engine.Backup(t.Context(), w.repo, fsm.Source{Paths: []string{dir}}, c.opt, nil)
		wantEqual(t, name+": err", err, nil)
		wantEqual(t, name+": snap.NewFiles", snap.NewFiles, c.new)
		wantEqual(t, name+": snap.WarningCount", snap.WarningCount, 0)
	}
}

// The grid's own data is excluded from backups of a directory above it, and so are other file
// systems if requested. The log mentions both.
func TestExcludedDirectories(t *testing.T) {
	w := newRepository(t, Options{})
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{
		"f":                       "kept",
		"node/identity/node.json": "secret",
		"node/endpoints.json":     "{}",
		"node/lock":               "",
		"disk/blobs/ns/aa/p1":     "stored",
		"disk/format":             "bcm-storage 1",
		"disk/lock":               "",
		"other/format":            "kept",
		"mounted/below":           "",
	})

	if err := unix.Mount("tmpfs", filepath.Join(dir, "mounted"), "tmpfs", 0, "size=1m"); err != nil {
		t.Skipf("mounting requires root: %v", err)
	}
	t.Cleanup(func() { _ = unix.Unmount(filepath.Join(dir, "mounted"), unix.MNT_DETACH) })
	writeFiles(t, dir, map[string]string{"mounted/f": "on another file system"})

	for one, files := range map[bool]int64{false: 3, true: 2} {
		snap, err := w.engine.Backup(
			t.Context(),
			w.repo,
			fsm.Source{Paths: []string{dir}, OneFileSystem: one},
			backup.BackupOptions{},
			nil,
		)
		if err != nil {
			t.Fatal(err)
		}

		notes := strings.Join(snap.Notes, "\n")
		if !strings.Contains(notes, "node: left out because it is the data of a node") ||
			!strings.Contains(notes, "disk: left out") {
			t.Errorf("notes %q", notes)
		}
		if snap.Files != files ||
			strings.Contains(notes, "mounted: left out because it is on another file system") != one {
			t.Errorf("one file system %v: %d files, notes %q", one, snap.Files, notes)
		}
	}

	if snap := w.backup(filepath.Join(dir, "node")); snap.Files != 3 {
		t.Errorf("the data directory as a source path: %+v", snap)
	}
}
