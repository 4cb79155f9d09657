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

func TestUndoOpensNoFolderWithLaterWork(t *testing.T) {
	t.Parallel()
	for work, mode := range map[string]string{
		"true":                   "755",
		"echo new >home/diary":   "700",
		"echo more >>home/sub/f": "700",
		"mv old home/sub":        "700",
	} {
		t.Run(work, func(t *testing.T) {
			w, dir := newRepository(t, Options{}), t.TempDir()
			shellIn(t, dir, "mkdir -m 700 home home/sub; echo stored | tee old home/rc home/sub/f")
			id := w.backup(dir).ID
			shellIn(t, dir, "chmod 755 home; echo before >home/rc")

			restore := (&undoable{testEnv: w}).run(id, replacing)
			shellIn(t, dir, work)
			restore.undo()

			wantContent(t, dir+"/home/rc", "before\n")
			wantEqual(t, "the mode", modeOf(t, dir+"/home"), mode)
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
