package kopia

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/kopia/kopia/repo/maintenance"

	"bcm/agent/backup"
	"bcm/agent/storage"
	"bcm/fsm"
	"bcm/internal/test/testenv"
)

var (
	figureFiles     = flag.Int("figure-files", 0, "number of files for TestFiguresOfManyFiles")
	figurePerFolder = flag.Int("figure-per-folder", 0, "files in each of their folders; default: all in one")
)

// liveHeap returns the bytes that the last garbage collection has found in use.
func liveHeap() int64 {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	return int64(sample[0].Value.Uint64())
}

// collectedHeap returns the bytes that are in use now, without those in pools.
func collectedHeap() int64 {
	runtime.GC()
	runtime.GC()
	return liveHeap()
}

func addEmptyFiles(t *testing.T, dir string, from, to int) {
	t.Helper()
	for i := from; i < to; i++ {
		noError(t, os.WriteFile(filepath.Join(dir, fmt.Sprintf("%08d", i)), nil, 0o644))
	}
}

// A backup does not hold the entries that it has read of a huge folder.
// The test is not parallel, because it looks at the heap of the process.
func TestBackupOfHugeFolderNeedsConstantMemory(t *testing.T) {
	const files = 4000

	var steps atomic.Int32 // one for each empty file
	var early, late int64
	w := newRepository(t, Options{HugeFolder: 100, Parallel: 1, testHook: func() {
		switch steps.Add(1) {
		case 500:
			early = collectedHeap()
		case files:
			late = collectedHeap()
		}
	}})

	dir := t.TempDir()
	addEmptyFiles(t, dir, 0, files)
	w.backup(dir)

	// Without batches, each entry needs more than 250 bytes.
	got := (late - early) / (files - 500)
	if late == 0 || got > 60 {
		t.Errorf("got %d bytes of memory for each further file, want at most 60", got)
	}
}

// usage is what an operation has needed. The storage runs in the same process.
type usage struct {
	name string
	heap int64 // the peak of the live heap, above its size before the operation
	cpu  time.Duration
}

func cpuTime() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u)
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// measure runs an operation with a new engine.
func (w *testEnv) measure(name string, opt Options, run func(*Engine) error) usage {
	w.t.Helper()
	allow := func() { w.Allow("n1", ns, storage.Read|storage.Write|storage.Delete) }
	allow()

	e := newEngine(w.t, opt)
	_, err := e.Snapshots(w.t.Context(), w.repo, backup.Filter{})
	noError(w.t, err)

	before, cpuBefore := collectedHeap(), cpuTime()
	peak := before
	done := make(chan struct{})

	var sampling sync.WaitGroup
	sampling.Go(func() {
		for tick, renew := time.Tick(5*time.Millisecond), time.Tick(time.Minute); ; {
			peak = max(peak, liveHeap())
			select {
			case <-done:
				return
			case <-tick:
			case <-renew: // a storage stops serving if it doesn't hear from the cluster
				allow()
			}
		}
	})

	err = run(e)
	close(done)
	sampling.Wait()
	noError(w.t, err, e.Close())

	return usage{name, peak - before, cpuTime() - cpuBefore}
}

// measureAll backs up a directory twice, and then reads the backup in all ways.
func (w *testEnv) measureAll(dir string, opt Options) []usage {
	w.t.Helper()
	defer debug.SetGCPercent(debug.SetGCPercent(100))

	ctx, to := w.t.Context(), w.t.TempDir()
	var snap backup.Snapshot
	backUp := func(e *Engine) (err error) {
		snap, err = e.Backup(ctx, w.repo, fsm.Source{Paths: []string{dir}}, backup.BackupOptions{}, nil)
		return err
	}

	restore := func(e *Engine) error {
		_, err := e.Restore(ctx, w.repo, snap.ID, "/", backup.Target{Dir: to, Exact: true}, nil)
		return err
	}

	return []usage{
		w.measure("first backup", opt, backUp),
		w.measure("unchanged backup", opt, backUp),
		w.measure("restore", opt, restore),
		w.measure("exact restore again", opt, restore),
		w.measure("browse", opt, func(e *Engine) error {
			_, err := e.List(ctx, w.repo, snap.ID, "/", backup.Page{From: "0001", Limit: 1000, Count: true})
			return err
		}),
		w.measure("verify", opt, func(e *Engine) error {
			_, err := e.Verify(ctx, w.repo, backup.VerifyOptions{Percent: 100}, nil)
			return err
		}),
		w.measure("prune", opt, func(e *Engine) error {
			_, err := e.prune(ctx, w.repo, &lease{}, nil, maintenance.SafetyFull)
			return err
		}),
	}
}

// No operation needs more memory for a folder with more entries.
func TestMemoryOfHugeFolder(t *testing.T) {
	testenv.Large(t, "backs up and restores 150,000 files")

	const few, many = 30_000, 120_000
	dir, opt := t.TempDir(), Options{HugeFolder: 2000, Parallel: 2}

	addEmptyFiles(t, dir, 0, few)
	small := newRepository(t, opt).measureAll(dir, opt)
	addEmptyFiles(t, dir, few, many)

	for i, large := range newRepository(t, opt).measureAll(dir, opt) {
		// Holding the entries needs more than 300 bytes for each. The rest allows for noise.
		limit := int64(250)
		if large.name == "prune" { // up to four slices for each CPU are read at once
			limit += int64(min(4*runtime.NumCPU(), 20)) * 3 << 20 / (many - few)
		}

		got := (large.heap - small[i].heap) / (many - few)
		t.Logf("%s: %d and %d KiB", large.name, small[i].heap>>10, large.heap>>10)
		if got > limit {
			t.Errorf("%s: got %d bytes of memory for each further file, want at most %d", large.name, got, limit)
		}
	}
}

// TestFiguresOfManyFiles prints the figures for the manual, and checks those that don't depend on the machine. It
// uses small files with different contents, and the format of real repositories.
func TestFiguresOfManyFiles(t *testing.T) {
	if *figureFiles == 0 {
		testenv.Large(t, "is a measurement; -figure-files sets its size")
	}

	const mostBytes = 50 // the manual has 34 and 36, and few files share the fixed costs

	files := cmp.Or(*figureFiles, 1000)
	dir := t.TempDir()
	perFolder := cmp.Or(*figurePerFolder, files)
	for from := 0; from < files; from += perFolder {
		folder := dir
		if perFolder < files {
			folder = fmt.Sprintf("%s/%08d", dir, from)
		}

		fillFolder(t, folder, from, min(from+perFolder, files))
	}

	w := newTestEnv(t, Options{})
	noError(t, w.engine.Create(t.Context(), w.repo))
	for _, u := range w.measureAll(dir, Options{}) {
		t.Logf("%-20s %4d MiB of heap, %v of CPU for each file", u.name, u.heap>>20, u.cpu/time.Duration(files))
	}

	for what, prefix := range map[string]string{"index": "x", "directories": "q", "data": "p"} {
		blobs, err := filepath.Glob(filepath.Join(w.Dir, "blobs", ns, "*", prefix+"*"))
		noError(t, err)

		var sum int64
		for _, name := range blobs {
			info, err := os.Stat(name)
			noError(t, err)
			sum += info.Size()
		}

		got := sum / int64(files)
		t.Logf("%-20s %4d bytes for each file", what, got)
		if got == 0 || what != "data" && got > mostBytes {
			t.Errorf("%s: got %d bytes for each file, want 1 to %d", what, got, mostBytes)
		}
	}
}
