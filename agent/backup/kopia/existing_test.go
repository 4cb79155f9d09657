package kopia

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/fsm"
)

// wantRights checks the mode and owner of a file, given as in "700 1000:1000".
func wantRights(t *testing.T, path, want string) {
	t.Helper()

	var st unix.Stat_t
	noError(t, unix.Lstat(path, &st))
	if got := fmt.Sprintf("%o %d:%d", st.Mode&0o7777, st.Uid, st.Gid); got != want {
		t.Errorf("%s: got %s, want %s", path, got, want)
	}
}

// mountNew mounts an empty file system until the end of the test.
func mountNew(t *testing.T, dir, options string) {
	t.Helper()

	noError(t, os.MkdirAll(dir, 0o755))
	if err := unix.Mount("none", dir, "tmpfs", 0, options); err != nil {
		t.Skip("SKIPPED: can't mount: ", err)
	}
	t.Cleanup(func() { noError(t, unix.Unmount(dir, 0)) })
}

// A new file system belongs to root and is open to all. It gets the rights of the lost one.
func TestRestoreToNewDisk(t *testing.T) {
	for name, c := range map[string]struct{ source, at string }{
		"the source":          {"/eva", "/"},
		"one file of it":      {"/eva", "/notes"},
		"above the source":    {"/eva/notes", "/"},
		"below the source":    {"", "/"},
		"one file from there": {"", "/eva/notes"},
	} {
		t.Run(name, func(t *testing.T) {
			w, dir := newRepository(t, Options{}), t.TempDir()
			mountNew(t, dir+"/eva", "mode=700,uid=1000,gid=1000")
			writeFiles(t, dir+"/eva", map[string]string{"notes": "salary"})
			id := w.backup(dir + c.source).ID

			mountNew(t, dir+"/eva", "mode=755")
			noError(t, os.Mkdir(dir+"/eva/lost+found", 0o700))
			w.restoreTo(id, c.at, backup.Target{ToOrigin: true, DryRun: true})
			wantRights(t, dir+"/eva", "755 0:0")

			w.restoreTo(id, c.at, backup.Target{ToOrigin: true})
			wantRights(t, dir+"/eva", "700 1000:1000")
		})
	}
}

// The folders above a mount point must exist before the restore, so root has made them with mode 755.
func TestFoldersAboveMountPoints(t *testing.T) {
	const restored, kept = "700 1000:1000", "755 0:0"

	for name, c := range map[string]struct{ source, existing, want string }{
		"in the source":     {"", "", restored},
		"the source":        {"/home/ada", "", restored},
		"above the source":  {"/home/ada/media/disk", "", restored},
		"a disk with files": {"", "home/ada/media/disk/film", restored},
		"a folder in use":   {"", "home/ada/notes", kept},
		"in use further in": {"", "home/ada/media/notes", kept},
	} {
		t.Run(name, func(t *testing.T) {
			w, dir := newRepository(t, Options{}), t.TempDir()
			mountNew(t, dir, "mode=755")
			writeFiles(t, dir, map[string]string{"home/ada/media/disk/film": ""})
			noError(t, os.Chown(dir+"/home/ada", 1000, 1000), os.Chmod(dir+"/home/ada", 0o700))
			id := w.backup(dir + c.source).ID

			mountNew(t, dir, "mode=755")
			mountNew(t, dir+"/home/ada/media/disk", "")
			if c.existing != "" {
				writeFiles(t, dir, map[string]string{c.existing: ""})
			}

			w.restoreTo(id, "/", backup.Target{ToOrigin: true})
			wantRights(t, dir+"/home/ada", c.want)
		})
	}
}

// A backup of a snapshot has only the empty directories on which other file systems are mounted.
func TestMountedFileSystemKeepsItsRights(t *testing.T) {
	for _, to := range []backup.Target{exactly, {ToOrigin: true, Overwrite: fsm.Always}} {
		w, dir := newRepository(t, Options{}), t.TempDir()
		noError(t, os.Mkdir(dir+"/later", 0o755))
		mountNew(t, dir+"/read", "mode=700")
		id := w.backup(dir).ID

		mountNew(t, dir+"/later", "mode=700,uid=1000,gid=1000")
		noError(t, os.Chmod(dir+"/read", 0o777))
		w.restoreTo(id, "/", to)

		wantRights(t, dir+"/later", "700 1000:1000")
		wantRights(t, dir+"/read", "700 0:0")
	}
}

func TestNestedSubvolumeKeepsItsRights(t *testing.T) {
	dir := mountedTree(t, `
		mkdir m; truncate -s 120M disk; mkfs.btrfs -q disk; mount -o loop disk m; cd m
		btrfs subvolume create eva; touch f eva/notes; chown 1000:1000 eva; chmod 700 eva
		btrfs subvolume snapshot -r . .bcm`, "mkfs.btrfs") + "/m"

	w := newRepository(t, Options{})
	snap := w.wantContent(fsm.Source{Paths: []string{dir + "/.bcm"}, As: []string{dir}}, "f")
	w.restoreTo(snap.ID, "/", exactly)

	wantRights(t, dir+"/eva", "700 1000:1000")
}

// A folder has moved to another disk, and a link has taken its place.
func TestPartialRestoreKeepsLinkAboveIt(t *testing.T) {
	w := newRepository(t, Options{})
	dir := t.TempDir()
	moved := t.TempDir() + "/lib"
	writeFiles(t, dir, map[string]string{"lib/wiki/page": "", "lib/db/table": ""})
	id := w.backup(dir).ID
	noError(t, os.Rename(dir+"/lib", moved), os.Symlink(moved, dir+"/lib"))

	always := backup.Target{ToOrigin: true, Overwrite: fsm.Always}
	for _, to := range []backup.Target{exactly, always} {
		_, err := w.engine.Restore(t.Context(), w.repo, id, "/lib/wiki", to, nil)
		if err == nil || !strings.Contains(err.Error(), "name the real folder") {
			t.Errorf("exact %v: got %v, want a refusal", to.Exact, err)
		}
		if _, err := os.Stat(dir + "/lib/db/table"); err != nil {
			t.Fatalf("exact %v: got %v, want the other files at their paths", to.Exact, err)
		}
	}

	const want = "new 2 DIR/lib/db/table DIR/lib/wiki/page; replaced 1 DIR/lib"
	for _, always.DryRun = range []bool{true, false} {
		if got := strings.ReplaceAll(told(w.restoreTo(id, "/lib", always)), dir, "DIR"); got != want {
			t.Errorf("whole folder, dry run %v: got %q, want %q", always.DryRun, got, want)
		}
	}
}

func TestSourceThatIsLinkToFile(t *testing.T) {
	w, dir := newRepository(t, Options{}), t.TempDir()
	writeFiles(t, dir, map[string]string{"real/v1": "good", "real/v2": "other"})
	noError(t, os.Symlink("real/v1", dir+"/current"), os.Symlink(dir+"/current", dir+"/conf"))
	id := w.backup(dir + "/conf").ID

	wantText := func(name, want string) {
		t.Helper()
		if got, err := os.ReadFile(dir + name); string(got) != want {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, want)
		}
	}

	writeFiles(t, dir, map[string]string{"real/v1": "damaged"})
	w.restoreTo(id, "/", exactly)
	wantText("/real/v1", "good")

	noError(t, os.Remove(dir+"/real/v1"))
	w.restoreTo(id, "/", backup.Target{ToOrigin: true})
	wantText("/real/v1", "good")

	noError(t, os.Remove(dir+"/current"), os.Symlink("real/v2", dir+"/current"))
	w.restoreTo(id, "/", exactly)
	wantText("/real/v2", "other")
	wantText("/conf", "good")
}

func TestAmbiguousPathIsReported(t *testing.T) {
	w, dir := newRepository(t, Options{}), t.TempDir()
	writeFiles(t, dir, map[string]string{"both": "", "outer": "", dir + "/both": "", dir + "/inner": ""})
	id := w.backup(dir).ID

	for at, want := range map[string]string{
		dir:            "restore /",
		dir + "/both":  "restore /both",
		dir + "/inner": "",
		dir + "/outer": "",
		"/both":        "",
	} {
		stats, err := w.engine.Restore(t.Context(), w.repo, id, at, backup.Target{ToOrigin: true}, nil)
		noError(t, err)

		got := ""
		for _, p := range stats.Problems {
			_, got, _ = strings.Cut(p.Reason, "on the client, ")
		}

		if got != want {
			t.Errorf("%s: got %v, want the advice %q", at, stats.Problems, want)
		}
	}
}

// New files in a directory with the setgid bit get its group, which must not get their rights.
func TestRestoreWithoutRootKeepsGroup(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("SKIPPED: only root can give a directory to any group")
	}

	w := newRepository(t, Options{})
	dir := t.TempDir()
	shared := t.TempDir()
	writeFiles(t, dir, map[string]string{"f": ""})
	noError(t, os.Chown(dir+"/f", nobody, 0), os.Chmod(dir+"/f", 0o640))
	id := w.backup(dir).ID

	giveToNobody(t, shared+"/..")
	noError(t, os.Chown(shared, nobody, 1000), os.Chmod(shared, os.ModeSetgid|0o775))

	noError(t, syscall.Setresuid(-1, nobody, -1))
	_, err := w.engine.Restore(t.Context(), w.repo, id, "/f", backup.Target{Dir: shared}, nil)
	noError(t, syscall.Setresuid(-1, 0, -1), err)

	wantRights(t, shared+"/f", "640 65534:0")
}
