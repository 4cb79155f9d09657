package kopia

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/divide"
	"bcm/agent/storage"
	"bcm/fsm"
	"bcm/internal/test/testenv"
)

const testRangeBytes = 256 << 10

// newHugeFileEnv returns three readers, and a source that consists of a file of four and a half ranges.
func newHugeFileEnv(t *testing.T) (d *dividedEnv, dir string) {
	t.Helper()
	dir = t.TempDir()
	content := make([]byte, testRangeBytes*9/2)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content) // never fails
	writeFiles(t, dir, map[string]string{"huge": string(content)})

	tuning := divide.Tuning{HugeFileBytes: 2 * testRangeBytes, RangeBytes: testRangeBytes}
	return newDividedEnv(t, 3, Options{Division: tuning}, dir), dir
}

func isRange(p backup.Part) bool { return strings.Contains(p.Name, ", range ") }

func (d *dividedEnv) wantRanges(want int) {
	d.t.Helper()
	got := slices.DeleteFunc(d.parts.Added(), func(p backup.Part) bool { return !isRange(p) })
	if len(got) != want {
		d.t.Errorf("got %d ranges, want %d; failures: %s", len(got), want, d.failures())
	}
}

func writeAt(path string, offset int64, text string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}

	_, err = f.WriteAt([]byte(text), offset)
	return errors.Join(err, f.Close())
}

func TestHugeFileInRanges(t *testing.T) {
	d, dir := newHugeFileEnv(t)
	first := d.divided()
	d.wantRanges(5)

	restored := d.withoutCache().restore(first.ID)
	assertSameTree(t, dir, restored)

	to := backup.Target{Dir: restored, Overwrite: fsm.Always}
	if got := d.restoreTo(first.ID, "/", to); got.Unchanged != 1 {
		t.Errorf("got %+v from a second restore, want the file recognised as equal", got)
	}

	steps := []struct {
		name          string
		full, divided bool
		recheck       float64
		read, ranges  int
	}{
		{"unchanged", false, true, 0, 0, 0},
		{"full", true, true, 0, 1, 5},
		{"recheck", false, true, 100, 1, 5},
		{"full and undivided", true, false, 0, 1, 0},
	}

	for _, step := range steps {
		d.options.Full, d.options.RecheckPercent = step.full, step.recheck
		d.auto = !step.divided

		snap, err := d.tryDivided(t.Context())
		noError(t, err)
		d.wantRanges(step.ranges)

		if snap.NewFiles != int64(step.read) || snap.WarningCount > 0 || d.rootID(snap.ID) != d.rootID(first.ID) {
			t.Errorf("%s: got %d files read and the warnings %v, want %d, none and the first root",
				step.name, snap.NewFiles, snap.Warnings, step.read)
		}
	}

	d.verify()
}

// A full backup in ranges doesn't take the other object ID of a file for damage of the disk.
func TestRangesAfterOnePiece(t *testing.T) {
	testenv.Long(t, dividedIsLong)

	d, dir := newHugeFileEnv(t)
	d.backup(dir)

	d.options.Full = true
	snap := d.divided()
	d.wantRanges(5)

	if snap.WarningCount > 0 {
		t.Errorf("got the warnings %v, want none", snap.Warnings)
	}
}

func TestSparseFileInRanges(t *testing.T) {
	testenv.Long(t, dividedIsLong)

	const mib = 1 << 20

	file := t.TempDir() + "/sparse"
	noError(t, writeAt(file, 5*mib, "inside"), writeAt(file, 16*mib-3, "across"), os.Truncate(file, 37*mib+1))

	d := newDividedEnv(t, 2, Options{Division: divide.Tuning{HugeFileBytes: mib, RangeBytes: 8 * mib}}, file)
	snap := d.divided()
	d.wantRanges(5)

	got, want := listTree(t, d.restore(snap.ID)+"/sparse"), listTree(t, file)
	assertSameListing(t, want, got)
}

func TestHugeFileWithTrouble(t *testing.T) {
	testenv.Long(t, dividedIsLong)

	// Each trouble happens before a range is read.
	troubles := []struct {
		name    string
		trouble func(file string, p backup.Part) error
		ranges  int
		warning string
	}{
		{"a range fails", func(_ string, p backup.Part) error {
			if p.Number == 3 {
				return errors.New("out of luck")
			}
			return nil
		}, 5, ""},
		{"it grows once", func(file string, p backup.Part) error {
			if p.Number == 5 {
				return writeAt(file, 5*testRangeBytes, "more")
			}
			return nil
		}, 11, ""},
		{"it is replaced", func(file string, p backup.Part) error {
			if p.Number == 5 {
				return errors.Join(writeAt(file+"~", 0, "new"), os.Rename(file+"~", file))
			}
			return nil
		}, 5, ""},
		{"it keeps changing", func(file string, p backup.Part) error {
			return writeAt(file, 0, p.Name)
		}, 10, "it changed while it was read"},
	}

	for _, test := range troubles {
		t.Run(test.name, func(t *testing.T) {
			d, dir := newHugeFileEnv(t)

			var mu sync.Mutex
			d.read = func(ctx context.Context, node string, p backup.Part) (backup.PartResult, error) {
				mu.Lock()
				defer mu.Unlock()

				if isRange(p) {
					if err := test.trouble(dir+"/huge", p); err != nil {
						return backup.PartResult{}, err
					}
				}

				return d.readPart(ctx, node, p)
			}

			snap := d.divided()
			d.wantRanges(test.ranges)

			var got string
			for _, w := range snap.Warnings {
				got += w.Reason
			}

			if got != test.warning {
				t.Fatalf("got the warnings %q, want %q", got, test.warning)
			}
			if got != "" {
				snap = d.backup(dir) // must read it again
			}

			assertSameTree(t, dir, d.restore(snap.ID))
		})
	}
}

// A later attempt doesn't read the ranges again that an earlier one has stored.
func TestRangesAreContinued(t *testing.T) {
	testenv.Long(t, dividedIsLong)

	d, dir := newHugeFileEnv(t)
	ctx, cancel := context.WithCancel(t.Context())

	var stored sync.WaitGroup
	stored.Add(4)
	d.read = func(ctx context.Context, node string, p backup.Part) (backup.PartResult, error) {
		if p.Number == 6 {
			stored.Wait()
			cancel()
			<-ctx.Done()
			return backup.PartResult{}, backup.ErrCanceled
		}

		if isRange(p) {
			defer stored.Done()
		}
		return d.readPart(ctx, node, p)
	}

	_, err := d.tryDivided(ctx)
	want(t, "the cancelled backup", err, backup.ErrCanceled)

	d.Allow("n1", ns, storage.Read|storage.Write|storage.Delete)
	_, err = d.engine.Prune(t.Context(), d.repo, &lease{}, nil)
	noError(t, err)

	var calls atomic.Int32
	for _, node := range d.nodes {
		d.whileReading(node, func() { calls.Add(1) })
	}

	d.read = d.readPart
	assertSameTree(t, dir, d.restore(d.divided().ID))

	if got := calls.Load(); got != 3 {
		t.Errorf("got %d reads, want one block and twice the folder", got)
	}
}
