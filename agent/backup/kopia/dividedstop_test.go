package kopia

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/agent/backup"
	"bcm/agent/backup/kopia/divide"
	"bcm/internal/test/testenv"
)

// blockAfter makes a node call blocked after some calls of its hook, and then wait until its part is
// stopped.
func (d *dividedEnv) blockAfter(node string, calls int32, blocked func()) {
	var count atomic.Int32
	d.whileReading(node, func() {
		if count.Add(1) == calls {
			blocked()
			<-d.stops[node]
		}
	})
}

func TestSlowPartIsSplit(t *testing.T) {
	opt := Options{Parallel: 1, Division: divide.Tuning{SplitAfter: time.Millisecond}}
	d := newDividedEnv(t, 3, opt, gridOfFiles(t, 9, 10))

	blocked := make(chan struct{})
	d.read = func(ctx context.Context, node string, p backup.Part) (backup.PartResult, error) {
		if p.Number == 1 {
			d.blockAfter(node, 30, func() { close(blocked) })
		} else {
			<-blocked
			ctx = context.WithoutCancel(ctx) // only the slow part is to be stopped
		}

		return d.readPart(ctx, node, p)
	}

	snap := d.divided()
	d.wantAsUndivided(snap)

	if got := len(d.repeatedFor("part 1 was split")); got < 2 {
		t.Errorf("got %d parts for the rest of the slow one, want several; failures: %s", got, d.failures())
	}
	if snap.NewFiles != 90 || d.filesOfParts() != 90 {
		t.Errorf("got %d new files and %d in parts, want each of 90 once", snap.NewFiles, d.filesOfParts())
	}
}

// The next backup continues from the parts of a cancelled one, whether it is divided or not.
func TestCancelDividedBackup(t *testing.T) {
	testenv.Long(t, dividedIsLong)

	for _, divided := range []bool{true, false} {
		d := newDividedEnv(t, 2, Options{Parallel: 1}, gridOfFiles(t, 6, 10))
		ctx, cancel := context.WithCancel(t.Context())

		var waiting sync.WaitGroup
		waiting.Add(2)
		d.read = func(ctx context.Context, node string, p backup.Part) (backup.PartResult, error) {
			d.blockAfter(node, 30, waiting.Done)
			return d.readPart(ctx, node, p)
		}

		go func() {
			waiting.Wait()
			cancel()
		}()

		_, err := d.tryDivided(ctx)
		want(t, "the cancelled backup", err, backup.ErrCanceled)

		kept := d.filesOfParts()
		got := d.incomplete()
		if got != 2 || kept < 20 {
			t.Fatalf("got %d incomplete snapshots with %d files, want 2 with at least 20", got, kept)
		}

		var snap backup.Snapshot
		if d.read = d.readPart; divided {
			snap = d.divided()
		} else {
			snap = d.backup(d.source.Paths...)
		}

		d.wantAsUndivided(snap)
		if snap.NewFiles != 60-kept || d.incomplete() != 0 {
			t.Errorf("got %d new files and %d leftovers, want %d and none", snap.NewFiles, d.incomplete(), 60-kept)
		}
	}
}

// A reader that was given up stores nothing after the backup is complete.
func TestLateReader(t *testing.T) {
	d := newDividedEnv(t, 2, Options{}, gridOfFiles(t, 2, 2))
	d.divided()

	for _, attempt := range []string{"the same", "an earlier"} {
		_, err := d.readPart(t.Context(), "n2", d.parts.Added()[0])
		want(t, "a part of "+attempt+" attempt", err, backup.ErrFenced)
		d.options.Fence.Index--
	}

	if got := d.incomplete(); got != 0 {
		t.Errorf("got %d incomplete snapshots, want none", got)
	}
}

// At a checkpoint, kopia deletes incomplete snapshots that are some hours older. Parts must survive.
func TestCheckpointsKeepOlderParts(t *testing.T) {
	testenv.Long(t, "waits for a checkpoint of each part")

	c := &clock{}
	opt := Options{
		now:                c.now,
		CheckpointInterval: 5 * time.Millisecond,
		Division:           divide.Tuning{PartCost: 1},
	}

	d := newDividedEnv(t, 2, opt, gridOfFiles(t, 2, 3))
	d.seesAt("n2", t.TempDir())

	var ended int
	d.read = func(ctx context.Context, node string, p backup.Part) (backup.PartResult, error) {
		if node == "n2" {
			return d.readPart(ctx, node, p)
		}

		c.advance(5 * time.Hour)
		d.whileReading(node, sync.OnceFunc(func() {
			for d.incomplete() <= ended && ctx.Err() == nil { // until a checkpoint is stored
				runtime.Gosched()
			}
		}))

		defer func() { ended++ }()
		return d.readPart(ctx, node, p)
	}

	snap := d.divided()
	if ended < 5 || len(snap.Notes) > 0 {
		t.Errorf("got %d parts and the notes %q, want at least 5 and none", ended, snap.Notes)
	}
}

// Files that are moved from an unread part to a finished one are found.
func TestMovesBetweenParts(t *testing.T) {
	testenv.Long(t, dividedIsLong)

	moves := map[string][2]string{
		"file":             {"d3/deep/file", "d0/deep/moved"},
		"file over a file": {"d3/deep/file", "d0/deep/old"},
		"folder":           {"d3/deep", "d0/deep/moved"},
		"file to the top":  {"d3/deep/file", "a"},
	}

	for _, scan := range []string{"own node", "readers", "readers that fail"} {
		t.Run("scan by "+scan, func(t *testing.T) { testMoves(t, moves, scan) })
	}
}

func testMoves(t *testing.T, moves map[string][2]string, scan string) {
	opt := Options{ctimeResolution: 10 * time.Millisecond}
	if scan != "own node" {
		opt.Division.PartCost = 60
	}

	d := newDividedEnv(t, 2, opt)
	for name, move := range moves {
		dir := gridOfFiles(t, 4, 5)
		writeFiles(t, dir, map[string]string{"d3/deep/file": "moving", "d0/deep/old": "old"})
		d.source.Paths, d.options.Task = []string{dir}, name

		moved := make(chan struct{})
		d.read = func(ctx context.Context, node string, p backup.Part) (backup.PartResult, error) {
			switch {
			case isScan(p) && scan == "readers that fail":
				return backup.PartResult{Number: p.Number}, errors.New("failed")
			case strings.HasPrefix(p.Name, "up to"):
				defer close(moved)
				defer os.Rename(dir+"/"+move[0], dir+"/"+move[1])
			default:
				<-moved
			}

			return d.readPart(ctx, node, p)
		}

		snap := d.divided()
		wantEqual(t, "a scan by readers", slices.ContainsFunc(d.parts.Added(), isScan), scan != "own node")
		wantEqual(t, "failures of parts", d.failures() != "", scan == "readers that fail")
		d.wantAsUndivided(snap)
		d.wantRefused()
	}
}

func isScan(p backup.Part) bool { return strings.HasPrefix(p.Name, "search for moved files") }

// logHook calls a function for each line of a log.
type logHook func(line string)

func (h logHook) Write(p []byte) (int, error) {
	h(string(p))
	return len(p), nil
}

// The join reads changed folders again. A folder that leaves one of them just then is found too.
func TestFolderMovedBetweenPasses(t *testing.T) {
	dir := gridOfFiles(t, 4, 5)
	writeFiles(t, dir, map[string]string{
		"d0/a/quiet":          "quiet",
		"d0/b/quiet":          "quiet",
		"d3/deep/file":        "starts the second pass",
		"d3/deep/folder/file": "moves before the second pass",
	})

	moveFolder := sync.OnceValue(func() error { return os.Rename(dir+"/d3/deep/folder", dir+"/d0/a/folder") })
	log := hclog.New(&hclog.LoggerOptions{Output: logHook(func(line string) {
		if strings.Contains(line, "files were moved") {
			noError(t, moveFolder())
		}
	})})

	d := newDividedEnv(t, 2, Options{Log: log, ctimeResolution: 10 * time.Millisecond}, dir)
	moved := make(chan struct{})
	d.read = func(ctx context.Context, node string, p backup.Part) (backup.PartResult, error) {
		if strings.HasPrefix(p.Name, "up to") {
			defer close(moved)
			defer os.Rename(dir+"/d3/deep/file", dir+"/d0/b/file")
		} else {
			<-moved
		}

		return d.readPart(ctx, node, p)
	}

	restored := d.restore(d.divided().ID)
	if _, err := os.Stat(restored + "/d0/a/folder/file"); err != nil {
		t.Errorf("got %v, want the file of the moved folder", err)
	}
}

func TestNearlyDonePartFinishes(t *testing.T) {
	stopped := errors.New("stopped")
	tests := []struct {
		files      int64 // of 100
		ran, delay time.Duration
		cause      error
	}{
		{50, time.Minute, 0, stopped},
		{90, time.Minute, time.Second, stopped},
		{90, 300 * time.Millisecond, 100 * time.Millisecond, stopped},
		{500, time.Minute, 0, stopped},
		{90, time.Minute, 0, agent.ErrWithdrawn},
	}

	synctest.Test(t, func(t *testing.T) {
		for _, test := range tests {
			ctx, cancel := context.WithCancelCause(t.Context())
			meter := backup.NewMeter("", nil)
			patient, release := finishIfNearlyDone(ctx, backup.Part{Files: 100}, meter)

			meter.AddDone(test.files, 0)
			time.Sleep(test.ran)
			cancel(test.cause)

			asked := time.Now()
			<-patient.Done()

			got := time.Since(asked)
			if got != test.delay || context.Cause(patient) != test.cause {
				t.Errorf("got %v after %v, want %+v", context.Cause(patient), got, test)
			}

			release()
		}
	})
}

// If a tree changes during a divided backup, the backup contains each file in a state that it had, or
// a warning about it.
func TestDividedBackupOfChangingTree(t *testing.T) {
	testenv.Long(t, "makes many backups")

	for seed := range uint64(3) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s := &changingTree{randomTree: newRandomTree(t, seed)}
			for range 50 {
				s.grow()
			}

			d := newDividedEnv(t, 3, Options{Parallel: 1, ctimeResolution: 20 * time.Millisecond}, s.root)
			for _, node := range d.nodes {
				d.whileReading(node, s.step)
			}

			var mu sync.Mutex // otherwise a reader could see half of a change
			d.read = func(ctx context.Context, node string, p backup.Part) (backup.PartResult, error) {
				mu.Lock()
				defer mu.Unlock()

				return d.readPart(ctx, node, p)
			}

			for _, changes := range []int{3, 10, 40} {
				s.steps, s.left = 0, changes
				s.did, s.paths = nil, nil
				s.states, s.files = map[string]bool{}, map[uint64]map[string]bool{}
				s.every = 1 + s.random.IntN(12)
				s.remember()

				snap := d.divided()
				s.judge(snap, d.restore(snap.ID))
			}
		})
	}
}
