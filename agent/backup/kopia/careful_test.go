package kopia

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/fsm"
)

// backUpWithOwnPack returns a backup of a tree, and a pack that only the file "folder/bad" needs.
func backUpWithOwnPack(w *testEnv) (id backup.SnapshotID, pack string) {
	dir := w.t.TempDir()
	writeRandomFiles(w.t, dir, 1, 100_000)
	w.backup(dir)
	pack = w.packs()[0]

	writeFiles(w.t, dir, map[string]string{"folder/good": "good", "file": "file", "whole/file": "whole"})
	noError(w.t, os.Rename(dir+"/d00/f00000", dir+"/folder/bad"))
	writeRandomFiles(w.t, dir, 20, 10)

	return w.backup(dir).ID, pack
}

func spoilPack(t *testing.T, pack string) {
	data, err := os.ReadFile(pack)
	noError(t, err)
	data[len(data)/2] ^= 1
	noError(t, os.WriteFile(pack, data, 0o600))
}

func TestDamageIsFoundBeforeAnyChange(t *testing.T) {
	for _, damage := range []string{"missing", "found by a scrub", "found by a verification"} {
		t.Run(damage, func(t *testing.T) {
			w, dir := newRepository(t, Options{}), t.TempDir()
			id, pack := backUpWithOwnPack(w)
			w.restore(id) // fills the caches

			percent := 0.0
			switch spoilPack(t, pack); damage {
			case "missing":
				w.lose(pack)
			case "found by a scrub":
				_, _ = w.Scrub(t.Context(), ns, "scrub")
			default:
				percent = 100
			}

			writeFiles(t, dir, map[string]string{"archive/bad": "the last copy", "file": "the user's"})
			before := listTree(t, dir)

			for _, to := range []backup.Target{{Exact: true}, {Exact: true, DryRun: true}, {DryRun: true}} {
				to.Dir, to.Overwrite = dir, fsm.Always
				to.CheckPercent = percent
				_, err := w.engine.Restore(t.Context(), w.repo, id, "/", to, nil)
				want(t, "the whole backup", err, backup.ErrCorrupt)
				if !strings.Contains(fmt.Sprint(err), "/folder/bad") {
					t.Errorf("got %v, want the damaged file", err)
				}

				assertSameListing(t, before, listTree(t, dir))

				to.Dir, to.Only = t.TempDir(), []string{"folder/good", "whole"}
				wantEqual(t, "intact files", w.restoreTo(id, "/", to).Files, 2)
			}
		})
	}
}

// Nobody knows of the damage until the restore reads the file.
func TestIncompleteRestoreKeepsTheUsersFiles(t *testing.T) {
	for i := range 4 {
		exact, divided := i%2 == 1, i >= 2
		t.Run(fmt.Sprint("exact ", exact, " divided ", divided), func(t *testing.T) {
			g := newReaderGrid(t)
			id, pack := backUpWithOwnPack(g.testEnv)
			spoilPack(t, pack)

			to := backup.Target{Dir: t.TempDir(), Overwrite: fsm.Always, Exact: exact}
			for _, name := range []string{"archive/bad", "d07/extra", "file/inside", "folder", "whole"} {
				writeFiles(t, to.Dir, map[string]string{name: "the user's"})
			}

			wanted := listFiles(t, to.Dir)
			if !exact {
				wanted["whole"] = "" // its replacement is complete
			}
			if divided {
				to.Division, _, _ = g.division(t, g.restorePart(id, to))
			}

			stats, err := g.engine.Restore(t.Context(), g.repo, id, "/", to, nil)
			want(t, "restore", err, backup.ErrCorrupt)

			got := listFiles(t, to.Dir)
			for name := range wanted {
				wantEqual(t, name, got[name], wanted[name])
			}

			rescued, _ := filepath.Glob(to.Dir + "/folder.restored-*/good")
			if len(rescued) != 1 || got["d07/f00007"] == "" || strings.Contains(fmt.Sprint(got, stats), ".bcm-") {
				t.Errorf("got %v and %+v, want the intact files and no temporary name", got, stats)
			}
		})
	}
}

func TestExactRestoreChangesTypes(t *testing.T) {
	w, source := newRepository(t, Options{}), t.TempDir()
	writeFiles(t, source, map[string]string{"folder/sub/file": "stored"})
	noError(t, writeLinked(source+"/linked", "stored"), os.Link(source+"/linked", source+"/folder/linked"))
	noError(t, os.Symlink("folder", source+"/symlink"), os.Mkdir(source+"/empty", 0o750))

	from := fsm.Source{Paths: []string{source}, Exclude: []string{"*.log"}}
	snap, err := w.engine.Backup(t.Context(), w.repo, from, backup.BackupOptions{}, nil)
	noError(t, err)

	to := backup.Target{Dir: t.TempDir(), Overwrite: fsm.Always, Exact: true}
	check := addLater(t, to.Dir, map[string]string{
		"folder":        "stays",
		"empty":         "stays",
		"extra":         "stays",
		"linked/f":      "stays",
		"linked2/sub/f": "stays",
		"symlink/f":     "stays",
		"symlink/a.log": "stays",
	})

	_, err = w.engine.Restore(t.Context(), w.repo, snap.ID, "/", to, nil)
	want(t, "an excluded file in the way", err, backup.ErrTarget)
	check()

	noError(t, os.Remove(to.Dir+"/symlink/a.log"))
	w.restoreTo(snap.ID, "/", to)
	identical(t, source, to.Dir)
}

// One source path leads through a symlink in the other, and a folder has replaced that link.
func TestExactRestoreKeepsWhatItHasRestored(t *testing.T) {
	w, dir := newRepository(t, Options{}), t.TempDir()
	writeFiles(t, dir, map[string]string{"a/file": "", "disk/db/table": ""})
	noError(t, os.Symlink("../disk", dir+"/a/link"))
	id := w.backup(dir+"/a", dir+"/a/link/db").ID

	noError(t, os.Remove(dir+"/a/link"), os.Rename(dir+"/disk", dir+"/a/link"))
	defer addLater(t, dir, map[string]string{"a/link/db/table": "stays"})()

	_, err := w.engine.Restore(t.Context(), w.repo, id, "/", exactly, nil)
	want(t, "restore", err, backup.ErrTarget)
}

func TestExactRestoreChangesSpelling(t *testing.T) {
	to := backup.Target{Dir: mountExFAT(t), Overwrite: fsm.Always, Exact: true}
	w, source := newRepository(t, Options{}), t.TempDir()
	writeFiles(t, source, map[string]string{"file": "", "folder/a": "", "x": "", "y/a": ""})
	writeFiles(t, to.Dir, map[string]string{"FILE": "", "Folder/b": "", "x/b": "", "y": ""})

	_, err := w.engine.Restore(t.Context(), w.repo, w.backup(source).ID, "/", to, nil)
	noError(t, err)

	got := listFiles(t, to.Dir)
	for name := range listFiles(t, source) {
		if got[name] == "" || len(got) != 4 {
			t.Errorf("got %v, want four files with %s", got, name)
		}
	}
}

// The old and the new files don't fit on the disk together.
func TestReplacingNeedsLittleSpace(t *testing.T) {
	to := t.TempDir()
	if err := unix.Mount("none", to, "tmpfs", 0, "size=4m"); err != nil {
		t.Skip("SKIPPED: can't mount: ", err)
	}
	defer func() { noError(t, unix.Unmount(to, 0)) }()

	w, source := newRepository(t, Options{}), t.TempDir()
	writeRandomFiles(t, source, 700, 4000)
	writeRandomFiles(t, to, 700, 4001)

	w.restoreTo(w.backup(source).ID, "/", backup.Target{Dir: to, Overwrite: fsm.Always})
	assertSameListing(t, listFiles(t, source), listFiles(t, to))
}

func TestRestoresShareAFolder(t *testing.T) {
	g := newReaderGrid(t)
	source, other := t.TempDir(), t.TempDir()
	writeFiles(t, source, map[string]string{"folder/file": "first"})
	writeFiles(t, other, map[string]string{"other": "second"})
	first, second := g.backup(source).ID, g.backup(other).ID

	to := backup.Target{Dir: t.TempDir(), Overwrite: fsm.Always}
	writeFiles(t, to.Dir, map[string]string{"folder": "so the first restore needs a temporary folder"})

	stopped, open := make(chan struct{}), make(chan struct{})
	slow := g.nodes["n2"]
	client := *slow.repo.HTTP
	client.Transport = packBarrier{client.Transport, sync.OnceFunc(func() { close(stopped) }), open}
	slow.repo.HTTP = &client

	ended := make(chan error, 1)
	go func() {
		_, err := slow.engine.Restore(t.Context(), slow.repo, first, "/", to, nil)
		ended <- err
	}()

	<-stopped
	g.restoreTo(second, "/", backup.Target{Dir: to.Dir, Overwrite: fsm.Always, Exact: true})
	close(open)

	noError(t, <-ended)
	assertSameTree(t, source+"/folder", to.Dir+"/folder")
}
