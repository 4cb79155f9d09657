package kopia

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/fsm"
)

// stoppedRestore returns a restore of the file f that has stopped right after its undo backup.
func stoppedRestore(t *testing.T, dir string) (*undoable, backup.SnapshotID) {
	w := newRepository(t, Options{})
	writeFiles(t, dir, map[string]string{"f": "stored"})
	id := w.backup(dir).ID
	writeFiles(t, dir, map[string]string{"f": "before"})

	var st unix.Stat_t
	noError(t, unix.Stat(dir+"/f", &st))
	if attributes.IdentityOf(unix.AT_FDCWD, dir+"/f", st.Ino) == "" {
		t.Skip("SKIPPED: the temporary folder has no creation times")
	}

	ctx, stop := context.WithCancel(t.Context())
	restore := &undoable{testEnv: w, whenStored: stop}
	_, err := restore.try(ctx, id, replacing)
	wantEqual(t, "the restore has stopped", err != nil, true)

	restore.whenStored = nil
	return restore, id
}

func wantContent(t *testing.T, file, content string) {
	t.Helper()
	got, err := os.ReadFile(file)
	noError(t, err)
	wantEqual(t, file, string(got), content)
}

func TestUndoKeepsWhatTheRestoreHasNotReplaced(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	restore, _ := stoppedRestore(t, dir)
	shellIn(t, dir, "printf later >f")

	stats, err := restore.try(t.Context(), restore.stored[0].ID, undoTarget)
	noError(t, err)
	wantContent(t, dir+"/f", "later")
	wantEqual(t, "changes", fmt.Sprint(stats.Skipped, stats.Changes), "0 [{kept 1 ["+dir+"/f]}]")
}

func TestUndoBringsBackAChangeBetweenTwoAttempts(t *testing.T) {
	t.Parallel()
	for change, versions := range map[string]string{
		"true":                             "before",
		"printf later >f":                  "before later",
		"printf later >new; mv new f":      "before later",
		"rm f; mkdir f; printf later >f/g": "before later",
	} {
		t.Run(change, func(t *testing.T) {
			dir := t.TempDir()
			restore, id := stoppedRestore(t, dir)
			shellIn(t, dir, change)

			restore.run(id, exactly)
			wantContent(t, dir+"/f", "stored")

			restore.undo()
			wantContent(t, dir+"/f", "before")
			shellIn(t, dir, `test "$(find . -type f | sort | xargs awk 1 | xargs)" = '`+versions+"'")
		})
	}
}

func TestUndoLeavesALaterMountAlone(t *testing.T) {
	w, dir := newRepository(t, Options{}), t.TempDir()
	writeFiles(t, dir, map[string]string{"data/f": "stored"})
	id := w.backup(dir).ID

	writeFiles(t, dir, map[string]string{"data/f": "before"})
	restore := (&undoable{testEnv: w}).run(id, replacing)

	newLoopDisk(t, dir+"/data", "ext4")
	writeFiles(t, dir, map[string]string{"data/f": "other disk"})
	_, err := restore.try(t.Context(), restore.stored[0].ID, undoTarget)
	want(t, "the undo", err, backup.ErrTarget)
	wantContent(t, dir+"/data/f", "other disk")
}

// folderRights has a mode, or an access list that sets the mode.
type folderRights struct {
	mode os.FileMode
	list []byte
}

func (r folderRights) set(t *testing.T, dir string) {
	if r.list != nil {
		noError(t, unix.Setxattr(dir, attributes.AccessACL, r.list, 0))
		return
	}

	_ = unix.Removexattr(dir, attributes.AccessACL) // there may be none
	noError(t, os.Chmod(dir, r.mode))
}

func TestUndoOpensNoClosedFolder(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("SKIPPED: only root passes these folders")
	}

	t.Parallel()
	open, shared := folderRights{mode: 0o755}, folderRights{mode: 0o775}
	forGroup, private := folderRights{mode: 0o750}, folderRights{mode: 0o700}
	listed, otherList := folderRights{list: accessList(0, 7)}, folderRights{list: accessList(5, 7)}

	for name, c := range map[string]struct {
		stored, before, later folderRights
		isPutBack             bool
	}{
		"an open folder":           {open, shared, open, true},
		"an open one had a list":   {open, listed, open, true},
		"it was more private":      {forGroup, private, forGroup, true},
		"a list was narrowed":      {otherList, listed, otherList, true},
		"a listed one was closed":  {otherList, private, otherList, true},
		"it was open":              {private, open, private, false},
		"its owner has closed it":  {open, shared, private, false},
		"a list keeps others out":  {listed, open, listed, false},
		"another list was its own": {listed, otherList, listed, false},
	} {
		t.Run(name, func(t *testing.T) {
			w, dir := newRepository(t, Options{}), t.TempDir()
			writeFiles(t, dir, map[string]string{"home/rc": "stored"})
			c.stored.set(t, dir+"/home")
			id := w.backup(dir).ID

			writeFiles(t, dir, map[string]string{"home/rc": "before"})
			c.before.set(t, dir+"/home")
			expected := listForUndo(t, dir)["home"]

			restore := (&undoable{testEnv: w}).run(id, replacing)
			c.later.set(t, dir+"/home")
			if !c.isPutBack {
				expected = listForUndo(t, dir)["home"]
			}

			restore.undo()
			wantContent(t, dir+"/home/rc", "before")
			wantEqual(t, "the folder", listForUndo(t, dir)["home"], expected)
		})
	}
}

func TestUndoTakesAFolderFromThoseWhomTheRestoreLetIn(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("SKIPPED: only root can give folders to other users")
	}

	t.Parallel()
	for name, c := range map[string]struct {
		handOver func(dir string) error
		owner    uint32
	}{
		"to another owner": {func(dir string) error { return os.Chown(dir, 2003, 2001) }, 0},
		"to another group": {func(dir string) error { return os.Chown(dir, 2001, 2003) }, 2001},
		"to a list": {func(dir string) error {
			return unix.Setxattr(dir, attributes.AccessACL, accessList(0, 7), 0)
		}, 2001},
	} {
		t.Run(name, func(t *testing.T) {
			w, dir := newRepository(t, Options{}), t.TempDir()
			writeFiles(t, dir, map[string]string{"home/rc": "stored"})
			noError(t, os.Chmod(dir+"/home", 0o750), os.Chown(dir+"/home", 2001, 2001))
			id := w.backup(dir).ID

			writeFiles(t, dir, map[string]string{"home/rc": "before"})
			noError(t, c.handOver(dir+"/home"))
			(&undoable{testEnv: w}).run(id, replacing).undo()

			var st unix.Stat_t
			noError(t, unix.Stat(dir+"/home", &st))
			wantContent(t, dir+"/home/rc", "before")
			wantEqual(t, "mode", st.Mode&0o777, 0o700)
			wantEqual(t, "owner", st.Uid, c.owner)
		})
	}
}

func TestUndoRefusesAnotherFileSystem(t *testing.T) {
	w, dir := newRepository(t, Options{}), t.TempDir()
	disk := newLoopDisk(t, dir, "xfs")
	writeFiles(t, dir, map[string]string{"data/f": "stored"})
	id := w.backup(dir + "/data").ID

	writeFiles(t, dir, map[string]string{"data/f": "before"})
	restore := (&undoable{testEnv: w}).run(id, replacing)

	disk.unmount()
	_, err := restore.try(t.Context(), restore.stored[0].ID, undoTarget)
	want(t, "the undo", err, backup.ErrRefused)
	wantEqual(t, "it names the cause", strings.Contains(err.Error(), "another file system"), true)

	disk.mount()
	restore.undo()
	wantContent(t, dir+"/data/f", "before")
}

func TestRestoreReportsFoldersThatGetOtherPermissions(t *testing.T) {
	t.Parallel()
	w, dir := newRepository(t, Options{}), t.TempDir()
	shellIn(t, dir, "mkdir -m 755 closed same; echo x >closed/f")
	id := w.backup(dir).ID
	shellIn(t, dir, "chmod 700 closed")

	for _, dryRun := range []bool{true, false} {
		to := replacing
		to.DryRun = dryRun
		changes := w.restoreTo(id, "/", to).Changes

		expected := fsm.Change{Kind: fsm.ChangedPermissions, Count: 1, Paths: []string{dir + "/closed"}}
		wantEqual(t, "the last change", fmt.Sprint(changes[len(changes)-1]), fmt.Sprint(expected))
	}
}

func TestLaterAttemptStaysOnTheDisksOfTheFirst(t *testing.T) {
	mountAt := func(t *testing.T, dir string) {
		noError(t, unix.Mount("tmpfs", dir, "tmpfs", 0, ""))
		t.Cleanup(func() { noError(t, unix.Unmount(dir, 0)) })
	}

	for name, swap := range map[string]func(t *testing.T, first *loopDisk, dir string){
		"unmounted": func(t *testing.T, first *loopDisk, dir string) {
			first.unmount()
			t.Cleanup(func() { noError(t, unix.Mount("tmpfs", dir, "tmpfs", 0, "")) }) // for the cleanup of the disk
		},
		"another one": func(t *testing.T, _ *loopDisk, dir string) { mountAt(t, dir) },
		"a new mount": func(t *testing.T, _ *loopDisk, dir string) { mountAt(t, dir+"/sub") },
	} {
		t.Run(name, func(t *testing.T) {
			w, dir := newRepository(t, Options{}), t.TempDir()
			first := newLoopDisk(t, dir, "ext4")
			writeFiles(t, dir, map[string]string{"sub/f": "stored"})
			id := w.backup(dir).ID

			to := replacing
			to.Disks = backup.NewAttemptDisks(t.TempDir(), "run")
			w.restoreTo(id, "/", to)
			w.restoreTo(id, "/", to)

			swap(t, first, dir)
			writeFiles(t, dir, map[string]string{"sub/f": "foreign"})
			_, err := (&undoable{testEnv: w}).try(t.Context(), id, to)
			want(t, "the further attempt", err, backup.ErrRefused)
			wantContent(t, dir+"/sub/f", "foreign")
		})
	}
}
