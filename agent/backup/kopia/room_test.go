package kopia

import (
	"crypto/rand"
	"fmt"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/target"
	"bcm/fsm"
)

func randomKiB(n int) string {
	data := make([]byte, n<<10)
	rand.Read(data)
	return string(data)
}

// wantNoRoom checks that a restore and its dry run are refused, and leave a directory as it is.
func (w *testEnv) wantNoRoom(id backup.SnapshotID, at string, to backup.Target, dir, text string) {
	w.t.Helper()

	before := listTree(w.t, dir)
	for _, to.DryRun = range []bool{true, false} {
		_, err := w.engine.Restore(w.t.Context(), w.repo, id, at, to, nil)
		want(w.t, "too little room", err, unix.ENOSPC)
		if !strings.Contains(fmt.Sprint(err), text) {
			w.t.Errorf("got %v, want %q", err, text)
		}
	}

	assertSameListing(w.t, before, listTree(w.t, dir))
}

func TestRoomForReplacedFiles(t *testing.T) {
	w, dir := newRepository(t, Options{}), t.TempDir()
	mountNew(t, dir, "size=3m")
	writeFiles(t, dir, map[string]string{"a": "old", "db": randomKiB(2048), "z": "old"})
	id := w.backup(dir).ID

	writeFiles(t, dir, map[string]string{"a": "newer"})
	w.restoreTo(id, "/", exactly) // the large file is unchanged

	info, err := os.Stat(dir + "/db")
	noError(t, err)
	writeFiles(t, dir, map[string]string{"a": "newer", "db": randomKiB(2048), "z": "newer"})

	text := "MiB in " + dir + ", which has 0.99 MiB free"
	w.wantNoRoom(id, "/db", backup.Target{Dir: dir + "/new/folder"}, dir, text)
	for _, to := range []backup.Target{exactly, {Dir: dir, Overwrite: fsm.Always}, {Dir: dir, Overwrite: fsm.Beside}} {
		w.wantNoRoom(id, "/", to, dir, text)
	}

	w.restoreTo(id, "/", backup.Target{Dir: dir, Overwrite: fsm.Never})
	w.restoreTo(id, "/", backup.Target{Dir: dir, Overwrite: fsm.IfNewer})
	w.restoreTo(id, "/", backup.Target{Dir: dir, Overwrite: fsm.Always, Exclude: []string{"db"}})

	noError(t, os.Chtimes(dir+"/db", info.ModTime(), info.ModTime())) // now only its content differs
	w.wantNoRoom(id, "/", exactly, dir, text)
}

func TestRoomForOneFileAtATime(t *testing.T) {
	g, dir := newReaderGrid(t), t.TempDir()
	mountNew(t, dir, "size=9500k")
	writeRandomFiles(t, dir, 8, 1<<20)
	id, before := g.backup(dir).ID, listFiles(t, dir)
	writeRandomFiles(t, dir, 8, 1<<20-1)

	to := exactly
	division, _, reason := g.division(t, g.restorePart(id, to))
	to.Division = division

	g.restoreTo(id, "/", to)
	assertSameListing(t, before, listFiles(t, dir))
	wantEqual(t, *reason, strings.Contains(*reason, "room"), true)
}

func TestRoomOnEachFileSystem(t *testing.T) {
	w, source := newRepository(t, Options{}), t.TempDir()
	writeFiles(t, source, map[string]string{"a/disk/f": randomKiB(1024), "b/f": randomKiB(1024)})
	id, to := w.backup(source).ID, backup.Target{Dir: t.TempDir()}

	mountNew(t, to.Dir, "size=64k")
	mountNew(t, to.Dir+"/a/disk", "size=1500k")
	w.wantNoRoom(id, "/", to, to.Dir, "about 1.00 MiB in "+to.Dir+",")

	noError(t, os.Mkdir(to.Dir+"/b", 0o755), os.Mkdir(to.Dir+"/a/disk/b", 0o755))
	bindMount(t, to.Dir+"/a/disk/b", to.Dir+"/b")
	w.wantNoRoom(id, "/", to, to.Dir, "about 2.00 MiB")

	mountNew(t, to.Dir+"/b", "nr_inodes=1")
	w.wantNoRoom(id, "/", to, to.Dir, "1 inode in "+to.Dir+"/b")

	mountNew(t, to.Dir+"/b", "size=0,nr_inodes=0") // it reports no size
	w.restoreTo(id, "/", to)
}

func TestRoomForHolesAndHardLinks(t *testing.T) {
	w, source := newRepository(t, Options{}), t.TempDir()
	files := map[string]string{"text": strings.Repeat("compresses, but has no holes", 1<<17)}
	for range 16 {
		files["fits/image"] += randomKiB(32) + strings.Repeat("\x00", 992<<10)
	}

	writeFiles(t, source, files)
	noError(t, writeLinked(source+"/fits/linked", randomKiB(1024)))
	id, to := w.backup(source).ID, backup.Target{Dir: t.TempDir()}

	mountNew(t, to.Dir, "size=2m")
	w.wantNoRoom(id, "/text", to, to.Dir, "about 3.50 MiB")
	w.restoreTo(id, "/fits", to)
}

func TestRoomOfAnInterruptedRestore(t *testing.T) {
	w, source := newRepository(t, Options{}), t.TempDir()
	writeFiles(t, source, map[string]string{"done": randomKiB(1024), "begun": randomKiB(1024)})
	id, to := w.backup(source).ID, backup.Target{Dir: t.TempDir(), Run: "another"}

	mountNew(t, to.Dir, "size=2200k")
	w.restoreTo(id, "/done", to)
	leftover := ".bcm-restore-00000000." + target.Checksum([]byte("run"))[:8] + ".000000000000-1"
	writeFiles(t, to.Dir, map[string]string{leftover: randomKiB(900)})
	w.wantNoRoom(id, "/", to, to.Dir, "about 1.00 MiB") // its writer may still run

	to.Run = "run"
	w.restoreTo(id, "/", to)
}

func TestRoomOnRealFileSystems(t *testing.T) {
	w, source := newRepository(t, Options{}), t.TempDir()
	writeFiles(t, source, map[string]string{"text": strings.Repeat("0123456789abcdef", 1<<20)})
	id := w.backup(source).ID

	for kind, options := range map[string][]string{"ext4": {"-m", "10"}, "xfs": nil, "btrfs": nil} {
		t.Run(kind, func(t *testing.T) {
			to := backup.Target{Dir: t.TempDir()}
			disk := newLoopDisk(t, to.Dir, kind, options...)

			var system unix.Statfs_t
			noError(t, unix.Statfs(to.Dir, &system))
			disk.run("fallocate", "-l", fmt.Sprint(int64(system.Bavail)*system.Bsize-12<<20), to.Dir+"/filler")

			_, err := w.engine.Restore(t.Context(), w.repo, id, "/", to, nil)
			if kind == "ext4" { // root may use the reserved blocks
				noError(t, err)
			} else if !strings.Contains(fmt.Sprint(err), "about 16.0 MiB") {
				t.Errorf("got %v, want a refusal", err)
			}

			if kind == "btrfs" {
				disk.run("mount", "-o", "remount,compress", to.Dir)
				_, err = w.engine.Restore(t.Context(), w.repo, id, "/", to, nil)
				noError(t, err)
			}
		})
	}
}
