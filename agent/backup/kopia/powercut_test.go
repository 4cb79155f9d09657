package kopia

import (
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"math/rand/v2"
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

// cutPower stops the file system without writing anything. A commit of the journal before that stores the
// names of new files, but not their data.
func (d *loopDisk) cutPower(commitJournal bool) {
	const shutdown, afterCommit, atOnce = 0x8004587d, 1, 2 // the same for ext4 and XFS

	if !attributes.IsMount(unix.AT_FDCWD, d.dir) {
		d.t.Fatalf("%s isn't mounted, and no other file system may be stopped", d.dir)
	}

	dir, err := os.Open(d.dir)
	noError(d.t, err)
	defer dir.Close()

	how := atOnce
	if commitJournal {
		how = afterCommit
	}

	noError(d.t, unix.IoctlSetPointerInt(int(dir.Fd()), shutdown, how))
}

// afterEvents returns a channel that is closed after some changes of a kind in the directories that exist now.
func afterEvents(t *testing.T, dir string, kind uint32, count int) <-chan struct{} {
	fd, err := unix.InotifyInit1(unix.IN_NONBLOCK | unix.IN_CLOEXEC)
	noError(t, err)
	events := os.NewFile(uintptr(fd), "events")
	t.Cleanup(func() { events.Close() })

	for name, text := range listTree(t, dir) {
		if text[0] == 'd' {
			_, err := unix.InotifyAddWatch(fd, filepath.Join(dir, name), kind)
			noError(t, err)
		}
	}

	reached := make(chan struct{})
	go func() {
		for buf := make([]byte, 4096); count > 0; {
			n, err := events.Read(buf)
			if err != nil {
				return
			}

			for at := 0; at < n; count-- {
				at += unix.SizeofInotifyEvent + int(binary.NativeEndian.Uint32(buf[at+12:]))
			}
		}

		close(reached)
	}()

	return reached
}

// listFiles is like listTree, without the directories.
func listFiles(t *testing.T, dir string) map[string]string {
	all := listTree(t, dir)
	maps.DeleteFunc(all, func(_, text string) bool { return text[0] == 'd' })
	return all
}

const powerCutFiles = 120

func powerCutName(i int) string { return fmt.Sprintf("d%d/f%03d", i%5, i) }

// powerCutSource returns a tree with small and large files, and both kinds of links.
func powerCutSource(t *testing.T) string {
	dir := t.TempDir()
	files := map[string]string{"d1/large": strings.Repeat("large", 300_000), "d2/turned file": "stored"}
	for i := range powerCutFiles {
		files[powerCutName(i)] = strings.Repeat(fmt.Sprint("stored ", i), 1+i*7)
	}
	for i := range 10 {
		files[fmt.Sprint("d3/turned folder/", i)] = fmt.Sprint("inside ", i)
		files[fmt.Sprint("2025/", i)] = fmt.Sprint("moved ", i)
	}

	writeFiles(t, dir, files)
	noError(t, writeLinked(dir+"/d1/linked", "stored"), os.Symlink("f001", dir+"/d1/symlink"))

	return dir
}

// writeUsersFiles fills a target with older, newer and extra files, and with entries of other types.
func writeUsersFiles(t *testing.T, to backup.Target) {
	names := []string{"d1/large", "d1/linked", "d1/linked2", "d1/symlink", "d4/extra"}
	for i := 0; i < powerCutFiles; i += 3 {
		names = append(names, powerCutName(i), fmt.Sprint("archive/", i))
	}

	if to.Overwrite != fsm.Never {
		names = append(names, "d3/turned folder")
	}
	if to.Exact || to.Overwrite == fsm.Beside {
		names = append(names, "d2/turned file/inside")
	}

	for i, name := range names {
		modified := time.Unix(1, 0)
		if i%3 == 0 && !strings.Contains(name, "turned") {
			modified = time.Unix(1<<31-1, 0)
		}

		writeFiles(t, to.Dir, map[string]string{name: "the user's " + name})
		noError(t, os.Chtimes(filepath.Join(to.Dir, name), modified, modified))
	}
}

// assertNothingLost checks an interrupted restore against the files before it and after a complete one.
func assertNothingLost(t *testing.T, before, after, got map[string]string) {
	t.Helper()
	var missing []string
	for name := range after {
		if got[name] != after[name] {
			missing = append(missing, name)
		}
	}

	for name, text := range got {
		if text != before[name] && text != after[name] && !strings.Contains(name, ".bcm-restore-") {
			t.Errorf("%s is neither the user's file nor the restored one: %s", name, text)
		}
	}

	for name := range before {
		// Entries of another type take their places after the removal of extra files.
		needed := func(other string) bool {
			return other == name || strings.HasPrefix(other, name+"/") || !strings.Contains(other, "turned")
		}

		if got[name] == "" && slices.ContainsFunc(missing, needed) {
			t.Errorf("the user's %s is gone, although %d files aren't restored", name, len(missing))
		}
	}
}

func TestPowerCutsDuringRestores(t *testing.T) {
	rules := []backup.Target{
		{Overwrite: fsm.Never},
		{Overwrite: fsm.Always, Exact: true},
		{Overwrite: fsm.Always},
		{Overwrite: fsm.IfNewer},
		{Overwrite: fsm.Beside, Stamp: "1"},
	}
	layouts := []string{"two disks", "two readers", "one disk"}

	g := newReaderGrid(t)
	source := powerCutSource(t)
	id := g.backup(source).ID
	for _, n := range g.nodes {
		n.engine.opt.restoreBatch = 16
	}

	for seed := range testenv.Size(4, 60) { // any 30 seeds in a row have all combinations
		kind, layout := []string{"ext4", "xfs"}[seed%2], layouts[seed%3]
		to := rules[seed%5]

		t.Run(fmt.Sprint(seed, " ", kind, " ", layout, " ", to.Overwrite, " ", to.Exact), func(t *testing.T) {
			disks := []*loopDisk{newLoopDisk(t, t.TempDir(), kind)}
			to.Dir = disks[0].dir + "/to"
			if layout == "two disks" {
				disks = append(disks, newLoopDisk(t, to.Dir+"/d0", kind))
			}

			undisturbed := to
			undisturbed.Dir = disks[0].dir + "/undisturbed"
			writeUsersFiles(t, undisturbed)
			g.restoreUndivided(t, id, undisturbed)

			writeUsersFiles(t, to)
			reboot(disks)
			before, after := listFiles(t, to.Dir), listFiles(t, undisturbed.Dir)

			restore := func(ctx context.Context) error {
				attempt := to
				if layout == "two readers" {
					division, parts, _ := g.division(t, g.restorePart(id, to))
					defer parts.Close()
					attempt.Division = division
				}

				_, err := g.engine.Restore(ctx, g.repo, id, "/", attempt, nil)
				return err
			}

			random := rand.New(rand.NewPCG(uint64(seed), 1))
			moments := [][2]int{{unix.IN_CREATE, 80}, {unix.IN_MOVED_TO, 80}, {unix.IN_MOVED_TO, powerCutFiles}}
			if to.Exact {
				moments[0] = [2]int{unix.IN_DELETE, 40}
			}

			moment := moments[random.IntN(len(moments))]
			reached := afterEvents(t, to.Dir, uint32(moment[0]), 1+random.IntN(moment[1]))
			cutPower := func() {
				for _, d := range slices.Backward(disks) {
					d.cutPower(random.IntN(3) > 0)
				}
			}

			// The restore isn't cancelled: it has to notice that its disks are gone.
			var err error
			ended := make(chan struct{})
			go func() {
				defer close(ended)
				err = restore(t.Context())
			}()

			select {
			case <-reached:
			case <-ended:
			}

			cutPower()
			<-ended
			reboot(disks)

			t.Log("interrupted:", err != nil)
			if err != nil {
				assertNothingLost(t, before, after, listFiles(t, to.Dir))
				noError(t, restore(t.Context()))
				cutPower()
				reboot(disks)
			}

			assertSameListing(t, after, listFiles(t, to.Dir))
			assertSameTree(t, source+"/2025", to.Dir+"/2025")
			if to.Exact {
				assertSameListing(t, listFiles(t, source), after)
			}
		})
	}
}

// reboot mounts disks again, each of which lies inside the one before it.
func reboot(disks []*loopDisk) {
	for _, d := range slices.Backward(disks) {
		d.unmount()
	}
	for _, d := range disks {
		d.mount()
	}
}

// The disk accepts all files, and fails only when their data is written back.
func TestFailedFlushFailsTheRestore(t *testing.T) {
	to, thin := t.TempDir(), t.TempDir()
	d := newLoopDisk(t, to+"/inner", "ext4", "-O", "^has_journal")
	writeFiles(t, to, map[string]string{"inner/file": "the user's"})

	noError(t, unix.Mount("none", thin, "tmpfs", 0, "size=4m"))
	defer func() { noError(t, unix.Unmount(thin, unix.MNT_DETACH)) }()

	d.unmount()
	d.run("cp", "--sparse=always", d.image, thin)
	d.image = thin + "/image"
	d.mount()

	w, source := newRepository(t, Options{}), t.TempDir()
	writeFiles(t, source, map[string]string{"inner/file": strings.Repeat("x", 8<<20)})
	id, before := w.backup(source).ID, listFiles(t, to)

	_, err := w.engine.Restore(t.Context(), w.repo, id, "/", backup.Target{Dir: to, Overwrite: fsm.Always}, nil)
	want(t, "restore", err, backup.ErrTarget)
	wantEqual(t, "the user's file", listFiles(t, to)["inner/file"], before["inner/file"])
}
