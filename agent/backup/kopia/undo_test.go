package kopia

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/fsm"
	"bcm/internal/test/testenv"
)

// undoable is a restore with its undo backups, over all of its attempts.
type undoable struct {
	*testEnv
	stored     []backup.Snapshot
	whenStored func() // may be nil
}

// storing returns a target whose replaced files go into an undo backup, as the role arranges it.
func (u *undoable) storing(ctx context.Context, to backup.Target) backup.Target {
	if !to.Overwrite.Replaces() {
		return to
	}

	to.StoreReplaced = func(replaced *backup.Replaced, ev backup.Events) error {
		options := backup.BackupOptions{
			Client: "c1",
			Task:   fsm.UndoTask("j1"),
			Full:   true,
			Only:   replaced,
		}
		snap, err := u.engine.Backup(ctx, u.repo, fsm.Source{Paths: replaced.Folders()}, options, ev)
		if err != nil {
			return err
		}

		if u.stored = append(u.stored, snap); u.whenStored != nil {
			u.whenStored()
		}
		return nil
	}

	return to
}

func (u *undoable) try(ctx context.Context, id backup.SnapshotID, to backup.Target) (backup.RestoreStats, error) {
	return u.engine.Restore(ctx, u.repo, id, "/", u.storing(ctx, to), nil)
}

func (u *undoable) run(id backup.SnapshotID, to backup.Target) *undoable {
	u.t.Helper()
	_, err := u.try(u.t.Context(), id, to)
	noError(u.t, err)
	return u
}

// undo puts the files back, and returns that restore.
func (u *undoable) undo() *undoable {
	u.t.Helper()
	undo := &undoable{testEnv: u.testEnv}
	to := undoTarget
	to.Undone = &backup.UndoneFiles{}
	for _, snap := range u.stored {
		undo.run(snap.ID, to)
		to.Overwrite = fsm.Beside
	}

	return undo
}

var (
	undoTarget = backup.Target{
		ToOrigin:    true,
		Overwrite:   fsm.Always,
		IsUndo:      true,
		Confinement: &backup.Confinement{},
	}
	replacing = backup.Target{ToOrigin: true, Overwrite: fsm.Always}
)

// storedNames returns the entries of an undo backup, except for directories.
func (w *testEnv) storedNames(id backup.SnapshotID) string {
	var found []string
	visit := func(rel string, e backup.Entry, _ func() (io.ReadCloser, error)) error {
		if !e.Mode.IsDir() {
			found = append(found, rel)
		}
		return nil
	}
	noError(w.t, w.engine.Walk(w.t.Context(), w.repo, id, "/", visit))

	return strings.Join(slices.Sorted(slices.Values(found)), " ")
}

// listForUndo is like listTree. It adds the extended attributes, and leaves out the times of directories.
func listForUndo(t *testing.T, dir string) map[string]string {
	all := listTree(t, dir)
	for name, text := range all {
		if text[0] == 'd' {
			text = text[:strings.LastIndexByte(text, ' ')]
		}

		a, err := attributes.OfPath(filepath.Join(dir, name), &unix.Stat_t{})
		noError(t, err)
		all[name] = fmt.Sprint(text, " ", a.Xattrs)
	}

	return all
}

func TestUndo(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		change string // after the backup
		to     backup.Target
		stored string // "-" for no undo backup
		stays  string // what the restore has added
	}{
		"nothing differs":    {"true", exactly, "-", ""},
		"only missing files": {"rm -r a d", replacing, "-", "a d d/b d/c"},
		"kept files":         {"echo new >a", backup.Target{ToOrigin: true}, "-", ""},
		"replaced files":     {"echo new >a; echo new >d/b; rm d/c; echo x >d/later", replacing, "a d/b", "d/c"},
		"removed files":      {"mkdir -p x/y x/empty; echo x >x/y/z; ln -s a l; mkfifo p", exactly, "l p x/y/z", ""},
		"a file's mode":      {"chmod 600 a", replacing, "a", ""},
		"a folder's mode":    {"chmod 775 d", replacing, "", ""},
		"an empty folder":    {"mkdir -m 710 e", exactly, "", ""},
		"a folder is a file": {"rm -r d; echo file >d", replacing, "d", ""},
		"a folder is a link": {"rm -r d; ln -s /etc d", exactly, "d", ""},
		"a file is a folder": {"rm a; mkdir a; echo x >a/x", exactly, "a/x", ""},
		"hard links":         {"echo new >a; ln -f a d/b", replacing, "a d/b", ""},
		"only older files": {
			"echo new >a; echo old >d/b; touch -d 2001-01-01 d/b",
			backup.Target{ToOrigin: true, Overwrite: fsm.IfNewer}, "d/b", "",
		},
		"excluded files": {
			"echo new >a; echo new >d/b",
			backup.Target{ToOrigin: true, Overwrite: fsm.Always, Exclude: []string{"b"}}, "a", "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, dir := newRepository(t, Options{}), t.TempDir()
			shellIn(t, dir, "mkdir d; for f in a d/b d/c; do echo stored >$f; touch -d 2020-01-01 $f; done")
			id := w.backup(dir).ID
			shellIn(t, dir, c.change)
			before := listForUndo(t, dir)

			restore := (&undoable{testEnv: w}).run(id, c.to)
			restored, stored := listForUndo(t, dir), "-"
			for _, snap := range restore.stored {
				stored = w.storedNames(snap.ID)
			}
			wantEqual(t, "the undo backup", stored, c.stored)

			undo := restore.undo()
			for added := range strings.FieldsSeq(c.stays) {
				before[added] = restored[added]
			}
			assertSameListing(t, before, listForUndo(t, dir))

			undo.undo()
			assertNoneLost(t, restored, listForUndo(t, dir))
		})
	}
}

// assertNoneLost checks that a tree has all entries of an earlier one.
func assertNoneLost(t *testing.T, before, now map[string]string) {
	t.Helper()
	now = maps.Clone(now)
	maps.DeleteFunc(now, func(name, _ string) bool { return before[name] == "" })
	assertSameListing(t, before, now)
}

func TestUndoOfSeveralPathsAndOfATarget(t *testing.T) {
	t.Parallel()

	w, dir := newRepository(t, Options{}), t.TempDir()
	writeFiles(t, dir, map[string]string{"a/data/f": "1", "b/data/f": "2", "etc/one": "3", "etc/two": "4"})
	id := w.backup(dir+"/a/data", dir+"/b/data", dir+"/etc/one", dir+"/etc/two").ID
	writeFiles(t, dir, map[string]string{
		"a/data/f": "new", "b/data/f": "new", "etc/one": "new", "etc/two": "new", "etc/other": "new", "real/one": "new",
	})
	noError(t, os.Symlink("real", dir+"/link"))

	for _, to := range []backup.Target{replacing, {Dir: dir + "/link", Overwrite: fsm.Always}} {
		before := listForUndo(t, dir)
		restore := (&undoable{testEnv: w}).run(id, to)
		wantEqual(t, "undo backups", len(restore.stored), 1)

		restore.undo()
		assertNoneLost(t, before, listForUndo(t, dir))
	}
}

func TestRestoreChangesNothingUnlessItCanStore(t *testing.T) {
	t.Parallel()

	w, dir := newRepository(t, Options{}), t.TempDir()
	writeFiles(t, dir, map[string]string{"changed": "stored", "gone": "stored"})
	id := w.backup(dir).ID
	shellIn(t, dir, "echo new >changed; rm gone; echo new >later")
	before, to := listTree(t, dir), exactly

	to.StoreReplaced = func(*backup.Replaced, backup.Events) error { return backup.ErrNoUndo }
	_, err := w.engine.Restore(t.Context(), w.repo, id, "/", to, nil)
	want(t, "the restore", err, backup.ErrNoUndo)
	assertSameListing(t, before, listTree(t, dir))
}

// People go on working while a restore runs.
func TestRestoreDestroysOnlyWhatItHasStored(t *testing.T) {
	t.Parallel()

	for _, c := range []struct{ meanwhile, file string }{
		{"echo work >changed", "changed"},
		{"echo work >same", "same"},
		{"echo work >gone", "gone"},
		{"echo work >later/f", "later/f"},
		{"echo work >later/new", "later/new"},
		{"echo work >new", "new"},
		{"rm -r dir; echo work >dir", "dir"},
	} {
		t.Run(c.meanwhile, func(t *testing.T) {
			w, dir := newRepository(t, Options{}), t.TempDir()
			writeFiles(t, dir, map[string]string{"changed": "1", "same": "2", "gone": "3", "dir/f": "4"})
			id := w.backup(dir).ID
			shellIn(t, dir, "echo new >changed; rm gone; mkdir later; echo new >later/f")

			restore := &undoable{testEnv: w, whenStored: func() { shellIn(t, dir, c.meanwhile) }}
			_, err := restore.try(t.Context(), id, exactly)
			if err == nil || !strings.Contains(err.Error(), "since the undo backup") {
				t.Errorf("got %v, want an error about the file that has changed", err)
			}

			got, err := os.ReadFile(dir + "/" + c.file)
			noError(t, err)
			wantEqual(t, "the new work", string(got), "work\n")
		})
	}
}

func TestUndoOpensNoFolder(t *testing.T) {
	t.Parallel()

	w, dir := newRepository(t, Options{}), publicDir(t)
	shellIn(t, dir, "mkdir -m 700 home; mkdir -m 755 shared; for f in home/diary home/rc shared/f; do echo 1 >$f; done")
	id := w.backup(dir).ID
	shellIn(t, dir, "chmod 755 home; rm home/diary; echo new >home/rc; echo new >shared/f")

	restore := (&undoable{testEnv: w}).run(id, replacing)
	noError(t, os.Chmod(dir+"/shared", 0o700))
	restore.undo()

	wantEqual(t, "the folder that protects an added file", modeOf(t, dir+"/home"), "700")
	wantEqual(t, "the folder that was closed after the restore", modeOf(t, dir+"/shared"), "700")
}

func TestUndoClosesAFolderThatWasEmpty(t *testing.T) {
	t.Parallel()

	for _, emptied := range []string{"sub", "."} {
		w, dir := newRepository(t, Options{}), publicDir(t)
		shellIn(t, dir, "mkdir -m 755 sub; echo 1 >sub/f")
		id := w.backup(dir).ID
		shellIn(t, dir, "rm -r "+emptied+"/*; chmod 700 "+emptied)

		restore := (&undoable{testEnv: w}).run(id, replacing)
		wantEqual(t, emptied+" after the restore", modeOf(t, dir+"/"+emptied), "755")
		restore.undo()
		wantEqual(t, emptied+" after the undo", modeOf(t, dir+"/"+emptied), "700")
	}
}

func TestUndoFollowsNoLink(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	dir := t.TempDir()
	outside := t.TempDir()
	writeFiles(t, dir, map[string]string{"data/f": "stored"})
	id := w.backup(dir + "/data").ID
	writeFiles(t, dir, map[string]string{"data/f": "chosen by a user"})
	restore := (&undoable{testEnv: w}).run(id, replacing)

	before := listTree(t, outside)
	noError(t, os.RemoveAll(dir+"/data"), os.Symlink(outside, dir+"/data"))
	_, err := w.engine.Restore(t.Context(), w.repo, restore.stored[0].ID, "/", undoTarget, nil)
	want(t, "the undo", err, backup.ErrTarget)
	assertSameListing(t, before, listTree(t, outside))
}

func TestUndoOfADividedRestore(t *testing.T) {
	testenv.Long(t, "each node takes a while to open the repository")

	g, dir := newReaderGrid(t), unevenTree(t)
	id := g.backup(dir).ID
	writeFiles(t, dir, map[string]string{"flat/later": "x", "nested/d1/e1/later": "x", "nested/d2/e0/f02": "changed"})

	var before map[string]string
	restore := &undoable{testEnv: g.testEnv, whenStored: func() {
		writeFiles(t, dir, map[string]string{"nested/d3/e1/f03": "work"})
		before = listForUndo(t, dir)
	}}

	_, parts, err := g.restoreDivided(t, id, restore.storing(t.Context(), replacing), g.restorePart(id, replacing))
	want(t, "the restore", err, backup.ErrTarget)
	assertAllPartsComplete(t, parts)
	wantEqual(t, "is replaced", listForUndo(t, dir)["nested/d2/e0/f02"] != before["nested/d2/e0/f02"], true)

	restore.undo()
	assertSameListing(t, before, listForUndo(t, dir))
}

// swapType puts a directory in place of a file, or the reverse.
func (f *randomTree) swapType() {
	path := pickOne(f, slices.Concat(f.files, f.dirs))
	info, err := os.Lstat(path)
	if err != nil || path == f.root {
		return
	}

	isGone := func(p string) bool { return fsm.IsWithinAny(p, []string{path}) }
	f.files, f.dirs = slices.DeleteFunc(f.files, isGone), slices.DeleteFunc(f.dirs, isGone)
	f.try(os.RemoveAll(path))

	if info.IsDir() {
		f.try(os.WriteFile(path, f.bytes(), 0o644))
	} else {
		f.try(errors.Join(os.Mkdir(path, 0o755), os.WriteFile(path+"/inside", f.bytes(), 0o644)))
	}
}

// Whatever a restore does and wherever its attempts stop, each file stays, or an undo brings it back.
func TestRandomRestoresCanBeUndone(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("SKIPPED: random owners need root")
	}

	rules := []backup.Target{
		exactly,
		replacing,
		{Overwrite: fsm.Always, Exact: true},
		{ToOrigin: true, Overwrite: fsm.IfNewer},
		{ToOrigin: true, Overwrite: fsm.Beside, Stamp: "T"},
		{ToOrigin: true, Overwrite: fsm.Never},
		{Overwrite: fsm.Always},
	}

	for seed := range testenv.Seeds(7, 70) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()

			f, to := newRandomTree(t, seed), rules[seed%uint64(len(rules))]
			if !to.ToOrigin {
				to.Dir = f.root
			}

			restoreAndUndo(t, f, to)
		})
	}
}

func restoreAndUndo(t *testing.T, f *randomTree, to backup.Target) {
	w := newRepository(t, Options{ctimeResolution: 20 * time.Millisecond, restoreBatch: 4})
	for range 50 {
		f.grow()
	}

	id := w.backup(f.root).ID
	for range 10 {
		f.change()
		f.change()
		f.change()
		pickOne(f, []func(){f.grow, f.swapType, func() { f.decorate(pickOne(f, f.dirs)) }})()
	}

	// An undo opens no directory, so only the other entries are compared.
	before := listForUndo(t, f.root)
	directories := listForUndo(t, f.root)
	maps.DeleteFunc(before, func(_, text string) bool { return text[0] == 'd' })

	restore := &undoable{testEnv: w}
	for range 1 + f.random.IntN(3) {
		ctx, stop := context.WithCancel(t.Context())
		moment := pickOne(f, []uint32{unix.IN_OPEN, unix.IN_CREATE, unix.IN_MOVED_TO, unix.IN_DELETE})
		reached := afterEvents(t, f.root, moment, 1+f.random.IntN(40))
		go func() {
			select {
			case <-reached:
				stop()
			case <-ctx.Done():
			}
		}()

		_, err := restore.try(ctx, id, to)
		stop()
		if err != nil && strings.Contains(err.Error(), "since the undo backup") {
			t.Errorf("got %v, want the rehearsal to find all that the restore destroys", err)
		}
	}

	restore.undo()
	now := listForUndo(t, f.root)
	assertNoneLost(t, before, now)
	for name := range directories {
		wantEqual(t, name+" exists", now[name] != "", true)
	}
}
