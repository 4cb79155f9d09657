package kopia

import (
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/fsm"
	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/slowfs"
)

func shellIn(t *testing.T, dir, script string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
}

func TestLookalikesChangePlacesOnAShare(t *testing.T) {
	const sameDates = "; find . -mindepth 1 -exec touch -d 2024-01-01T10:00:00 {} +"

	for name, script := range map[string]string{
		"one replaces the other": "mv a old; mv b a",
		"they are swapped":       "mv a x; mv b a; mv x b",
		"from another parent":    "mv deep/c x; mv a deep/c; mv x a",
		"two files":              "cd deep/c; mv 8 x; mv 9 8; mv x 9",
		"all numbers are new": "for d in a b deep/c; do cp -a $d x; echo new >x/1; rm -r $d; mv x $d; done" +
			sameDates,
		"numbers stay with paths":   "cat b/9 >a/9" + sameDates + "; touch .",
		"also for a larger sibling": "cat b/9 >deep/c/9; rm -r b" + sameDates,
	} {
		t.Run(name, func(t *testing.T) {
			w := newRepository(t, Options{})
			source := newSlowSource(t, 1, 1, slowfs.Options{NoChangeTimes: true})
			shellIn(t, source.disk, "rm -r d000; mkdir -p a b deep/c; echo >deep/more; "+
				"for d in a b deep/c; do for i in $(seq 9); do echo ${d#*/} $i >$d/$i; done; done"+sameDates)
			if name == "also for a larger sibling" {
				shellIn(t, source.disk, "rm -r a")
			}

			shellIn(t, source.disk, "touch -d 2024-01-01T10:00:00 .")
			w.opensOfBackup(source)

			shellIn(t, source.disk, script+"; touch -d 2024-01-02T10:00:00 .")
			w.opensOfBackup(source)

			_, opens := w.opensOfBackup(source)
			wantEqual(t, "opened files without a change", opens, 0)
		})
	}
}

func TestWritesThroughMmapAreNoticed(t *testing.T) {
	dir := testenv.DirOnDisk(t)

	var st unix.Statfs_t
	noError(t, unix.Statfs(dir, &st))
	if st.Type == unix.TMPFS_MAGIC {
		t.Skip("tmpfs doesn't notice such writes")
	}

	writeFiles(t, dir, map[string]string{"file": strings.Repeat("0", 8192)})
	f, err := os.OpenFile(filepath.Join(dir, "file"), os.O_RDWR, 0)
	noError(t, err)
	defer f.Close()
	noError(t, f.Sync())

	page, err := unix.Mmap(int(f.Fd()), 0, 8192, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	noError(t, err)
	defer unix.Munmap(page)

	w := newRepository(t, Options{ctimeResolution: 20 * time.Millisecond})
	page[5000]++
	w.backup(dir) // no restore here: it would flush the page

	page[5000]++
	assertSameTree(t, dir, w.restore(w.backup(dir).ID))
}

func TestFoldersThatOnlyLookLikeNodes(t *testing.T) {
	w, dir := newRepository(t, Options{}), t.TempDir()
	for name := range strings.FieldsSeq(`a/blobs/f a/format/f a/lock/f b/blobs/f b/format b/lock c/blobs/f c/lock
		d/identity/f d/endpoints.json d/lock`) {
		writeFiles(t, dir, map[string]string{name: "2\n"})
	}

	noError(t, unix.Mkfifo(filepath.Join(dir, "c/format"), 0o600))
	id := w.backup(dir).ID
	to := backup.Target{Dir: w.restore(id), Overwrite: fsm.Always}
	assertSameTree(t, dir, to.Dir)

	_, err := w.engine.Restore(t.Context(), w.repo, id, "/", to, nil)
	noError(t, err)
}

func TestHardLinksStoreNothingAgain(t *testing.T) {
	w, top := newRepository(t, Options{}), t.TempDir()
	dir, data := filepath.Join(top, "source"), make([]byte, 2<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data) // it never fails
	writeFiles(t, dir, map[string]string{"disk.img": string(data)})
	last := w.backup(dir)

	for _, c := range []struct{ script, want string }{
		{"ln disk.img ../elsewhere", ""},
		{"rm ../elsewhere", ""},
		{"ln disk.img copy.img", "new /copy.img"},
	} {
		shellIn(t, dir, c.script)
		snap := w.backup(dir)
		wantEqual(t, c.script, w.changes(last.ID, snap.ID, "/", dir), c.want)

		if last = snap; snap.NewBytes > 50<<10 {
			t.Errorf("%s: got %d new bytes, want almost none", c.script, snap.NewBytes)
		}
	}

	// Names that have other chunks are still links after a restore.
	shellIn(t, dir, "cp -p disk.img plain")
	w.backup(dir)
	shellIn(t, dir, "ln -f disk.img plain")
	shellIn(t, w.restore(w.backup(dir).ID), "test plain -ef disk.img; test copy.img -ef disk.img")
}
