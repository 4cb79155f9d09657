package kopia

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/fsm"
	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/slowfs"
)

// slowSource is a folder on a slow file system.
type slowSource struct {
	*slowfs.Mount
	path string // of the folder in the mount
	disk string // the same folder without the mount
}

// newSlowSource returns a source with small files, spread over a number of folders.
func newSlowSource(t *testing.T, folders, files int, o slowfs.Options) slowSource {
	t.Helper()
	export := t.TempDir()
	content := map[string]string{}
	for i := range files {
		content[fmt.Sprintf("data/d%03d/f%05d", i%folders, i)] = fmt.Sprint(i)
	}

	writeFiles(t, export, content)
	m := slowfs.StartForTest(t, 0).MountForTest(t, export, o)

	return slowSource{m, filepath.Join(m.Dir, "data"), filepath.Join(export, "data")}
}

// countedBackup makes a backup without warnings, and returns its operations on a mount.
func (w *testEnv) countedBackup(m *slowfs.Mount, path string, maxReads int) (backup.Snapshot, slowfs.Counters) {
	w.t.Helper()
	if err := m.ResetCounters(); err != nil {
		w.t.Fatal(err)
	}

	source := fsm.Source{Paths: []string{path}}
	snap, err := w.engine.Backup(w.t.Context(), w.repo, source, backup.BackupOptions{MaxReads: maxReads}, nil)
	if err != nil || snap.WarningCount != 0 {
		w.t.Fatalf("got %v and the warnings %v, want a backup without warnings", err, snap.Warnings)
	}

	counters, err := m.Counters()
	if err != nil {
		w.t.Fatal(err)
	}

	return snap, counters
}

// A backup reaches its limit of operations and never exceeds it, however the files are spread.
func TestReadsInFlight(t *testing.T) {
	const files = 300

	for _, c := range []struct {
		name                        string
		folders, maxReads           int
		wantAtLeast, wantNoMoreThan int
	}{
		{"one folder", 1, 12, 12, 12},
		{"many folders", 100, 12, 12, 12},
		{"automatic", 1, 0, 24, 64},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			w := newRepository(t, Options{Parallel: 2})
			source := newSlowSource(t, c.folders, files, slowfs.Options{Delay: 10 * time.Millisecond})

			// Round trips for each file and folder. A first backup needs more, also to count the files.
			for _, run := range []struct{ perFile, perFolder int }{{8, 15}, {2, 11}} {
				snap, got := w.countedBackup(source.Mount, source.path, c.maxReads)
				if got.MostInFlight < c.wantAtLeast || got.MostInFlight > c.wantNoMoreThan {
					t.Errorf("got %d operations at once, want %d to %d",
						got.MostInFlight, c.wantAtLeast, c.wantNoMoreThan)
				}

				if mean := got.MeanInFlight(); mean < 3 { // the start and the end have one at a time
					t.Errorf("got %.1f operations at once on average, want at least 3", mean)
				}

				want := run.perFile*files + run.perFolder*c.folders + 50
				if got.Operations > want {
					t.Errorf("got %d operations (%v), want at most %d", got.Operations, got.ByKind, want)
				}

				assertSameTree(t, source.disk, w.restore(snap.ID))
			}
		})
	}
}

// A remote file system below a local source is read in parallel, too, and one limit holds for all
// types of files.
func TestReadsOfMountBelowSource(t *testing.T) {
	for _, c := range []struct{ maxReads, wantAtLeast, wantNoMoreThan int }{{0, 16, 64}, {1, 1, 1}} {
		t.Run(fmt.Sprint(c.maxReads), func(t *testing.T) {
			t.Parallel()
			w := newRepository(t, Options{Parallel: 2})
			export, top := t.TempDir(), t.TempDir()
			writeFiles(t, top, map[string]string{"local": "l", "with space/hidden": "h"})

			for i := range 6 {
				file := filepath.Join(export, fmt.Sprint(i))
				writeFiles(t, export, map[string]string{fmt.Sprint(i): "content", fmt.Sprintf("d%d/e/f", i): "f"})
				for _, err := range []error{
					os.Link(file, file+".hard"), os.Symlink("to", file+".soft"), unix.Mkfifo(file+".pipe", 0o600),
				} {
					if err != nil {
						t.Fatal(err)
					}
				}
			}

			server := slowfs.StartForTest(t, 0)
			server.MountForTest(t, export, slowfs.Options{}) // skips the test without the right to mount

			delay := time.Duration(c.wantAtLeast) * time.Millisecond
			m, err := server.Mount(export, filepath.Join(top, "with space"), slowfs.Options{Delay: delay})
			if err != nil {
				t.Fatal(err)
			}

			snap, got := w.countedBackup(m, top, c.maxReads)
			if got.MostInFlight < c.wantAtLeast || got.MostInFlight > c.wantNoMoreThan {
				t.Errorf("got %d operations at once, want %d to %d", got.MostInFlight, c.wantAtLeast, c.wantNoMoreThan)
			}
			if opens := got.ByKind["opendir"]; opens < 13 {
				t.Errorf("got %d opened folders, want at least 13", opens)
			}

			assertSameTree(t, export, filepath.Join(w.restore(snap.ID), "with space"))
		})
	}
}

// Files that change after they were looked up ahead are stored as they are when they are read.
func TestChangesAfterLookupAhead(t *testing.T) {
	const files = 90
	source := newSlowSource(t, 1, files, slowfs.Options{Delay: time.Millisecond})
	folder := filepath.Join(source.disk, "d000")

	var st unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, source.path, 0, unix.STATX_BTIME, &st)
	if err != nil || st.Mask&unix.STATX_BTIME == 0 {
		t.Skip("SKIPPED: moved files are only found with creation times")
	}

	change := sync.OnceFunc(func() {
		for i := range files {
			file := filepath.Join(folder, fmt.Sprintf("f%05d", i))
			if i%2 == 0 {
				_ = os.Rename(file, filepath.Join(source.disk, filepath.Base(file)))
			} else {
				_ = os.WriteFile(file, []byte(strings.Repeat("longer", 10)), 0o644)
			}
		}
	})

	var steps atomic.Int32
	w := newRepository(t, Options{ctimeResolution: 20 * time.Millisecond, testHook: func() {
		if steps.Add(1) > 2 { // both folders are open, and no file is yet
			change()
		}
	}})

	snap, err := w.engine.Backup(
		t.Context(), w.repo, fsm.Source{Paths: []string{source.path}}, backup.BackupOptions{MaxReads: 8}, nil)
	if err != nil {
		t.Fatal(err)
	}

	assertSameTree(t, source.disk, w.restore(snap.ID))
}

// Only a few large files are read at once, because each of them holds buffers.
func TestLargeFilesAtOnce(t *testing.T) {
	const size, wantAtOnce = 16 << 20, 8
	source := newSlowSource(t, 1, 1, slowfs.Options{Delay: time.Millisecond})
	for i := range 30 {
		writeFiles(t, source.disk, map[string]string{fmt.Sprint(i): ""})
		if err := os.Truncate(filepath.Join(source.disk, fmt.Sprint(i)), size); err != nil {
			t.Fatal(err)
		}
	}

	if err := os.RemoveAll(filepath.Join(source.disk, "d000")); err != nil {
		t.Fatal(err)
	}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	// A file takes 128 steps, so none has ended after 100 steps.
	var steps atomic.Int32
	var counters slowfs.Counters
	w := newRepository(t, Options{Parallel: 2, testHook: func() {
		if steps.Add(1) == 100 {
			counters, _ = source.Counters()
			cancel()
		}
	}})

	_, err := w.engine.Backup(ctx, w.repo, fsm.Source{Paths: []string{source.path}}, backup.BackupOptions{}, nil)
	want(t, "cancelled", err, backup.ErrCanceled)

	got := counters.ByKind["open"]
	if got < 2 || got > wantAtOnce {
		t.Errorf("got %d files opened at once, want 2 to %d", got, wantAtOnce)
	}
}

// A cancelled backup leaves nothing behind, also if its mount hangs, and the next one is complete.
func TestCancelWithReadsInFlight(t *testing.T) {
	for _, delay := range []time.Duration{time.Millisecond, time.Hour} {
		t.Run(delay.String(), func(t *testing.T) {
			source := newSlowSource(t, 80, 240, slowfs.Options{Delay: time.Millisecond})
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()

			var steps atomic.Int32
			w := newRepository(t, Options{CancelGrace: 200 * time.Millisecond, testHook: func() {
				if steps.Add(1) == 100 {
					_ = source.SetDelay(delay)
					cancel()
				}
			}})

			paths := fsm.Source{Paths: []string{source.path}}
			cancelled, err := w.engine.Backup(ctx, w.repo, paths, backup.BackupOptions{}, nil)
			want(t, "cancelled", err, backup.ErrCanceled)
			for _, warning := range cancelled.Warnings {
				if strings.Contains(warning.Reason, backup.ErrCanceled.Error()) {
					t.Fatalf("got the warning %+v, want none for files that waited for their turn", warning)
				}
			}

			if err := source.SetDelay(0); err != nil {
				t.Fatal(err)
			}
			for again := time.Tick(time.Millisecond); w.busy(); <-again { // an abandoned backup ends now
			}

			snap, _ := w.countedBackup(source.Mount, source.path, 0)
			assertSameTree(t, source.disk, w.restore(snap.ID))
			if open := openFilesBelow(source.Dir); len(open) > 0 {
				t.Errorf("got the open files %v, want none", open)
			}
		})
	}
}

// openFilesBelow returns the files below a directory that this process has open.
func openFilesBelow(dir string) (open []string) {
	descriptors, _ := filepath.Glob("/proc/self/fd/*")
	for _, fd := range descriptors {
		if file, _ := os.Readlink(fd); strings.HasPrefix(file, dir) {
			open = append(open, file)
		}
	}

	return open
}

// Large folders take turns, also inside each other, and even a limit of one ends.
func TestNestedLargeFoldersOnSlowSource(t *testing.T) {
	testenv.Long(t, "it reads thousands of files through FUSE")

	source := newSlowSource(t, 1, 1, slowfs.Options{})
	content := map[string]string{}
	for i := range 6 * 300 {
		content[fmt.Sprintf("%d/f%d", i%6, i)] = ""
		content[fmt.Sprintf("%d/inner/f%d", i%6, i)] = ""
	}

	writeFiles(t, source.disk, content)
	for _, maxReads := range []int{1, 0} {
		w := newRepository(t, Options{})
		snap, _ := w.countedBackup(source.Mount, source.path, maxReads)
		assertSameTree(t, source.disk, w.restore(snap.ID))
	}
}
