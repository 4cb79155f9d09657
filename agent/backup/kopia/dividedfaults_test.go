package kopia

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/divide"
	"bcm/agent/backup/kopia/probe"
	"bcm/testenv/slowfs"

	"github.com/fxamacker/cbor/v2"
	"golang.org/x/sys/unix"
)

// bindTop mounts a folder at a new path, without the mounts below it.
func bindTop(t *testing.T, dir string) string {
	t.Helper()
	at := t.TempDir()
	if err := unix.Mount(dir, at, "", unix.MS_BIND, ""); err != nil {
		t.Skipf("can't mount: %v", err)
	}

	t.Cleanup(func() { _ = unix.Unmount(at, unix.MNT_DETACH) })
	noError(t, unix.Mount("", at, "", unix.MS_PRIVATE, ""))
	return at
}

func (d *dividedEnv) wantRefused(nodes ...string) {
	d.t.Helper()
	if got := d.parts.Refused(); !slices.Equal(got, nodes) {
		d.t.Errorf("got the refused readers %q, want %q", got, nodes)
	}
}

// changeSpec returns a part with another spec.
func changeSpec(t *testing.T, p backup.Part, change func(*divide.Spec)) backup.Part {
	spec, err := divide.ParseSpec(p.Spec)
	if err == nil {
		change(spec)
		p.Spec, err = cbor.Marshal(spec)
	}
	if err != nil {
		t.Error(err)
	}

	return p
}

func TestReadersThatSeeOtherFiles(t *testing.T) {
	dir, copied := gridOfFiles(t, 4, 5), t.TempDir()
	noError(t, exec.CommandContext(t.Context(), "cp", "-a", dir+"/.", copied).Run())

	d := newDividedEnv(t, 4, Options{}, dir)
	d.seesAt("n2", t.TempDir())
	d.seesAt("n3", copied)
	d.seesAt("n4", dir+"/missing")

	d.wantAsUndivided(d.divided())
	d.wantRefused("n2", "n3", "n4")
}

// Clones and replicas have the same inode numbers, and the same times up to some moment.
func TestProofRefusesCopies(t *testing.T) {
	changes := map[string]func(*probe.Proof){
		"another machine": func(p *probe.Proof) { p.FileSystem += " cloned" },
		"another user":    func(p *probe.Proof) { p.User++ },
		"an older state":  func(p *probe.Proof) { p.Marks[len(p.Marks)-1].Changed++ },
		"a lacking file":  func(p *probe.Proof) { p.Marks[len(p.Marks)-1].Path += "-new" },
	}

	d := newDividedEnv(t, 2, Options{}, gridOfFiles(t, 2, 5))
	for name, change := range changes {
		d.read = func(ctx context.Context, node string, p backup.Part) (backup.PartResult, error) {
			if node == "n2" {
				p = changeSpec(t, p, func(s *divide.Spec) { change(&s.Proof) })
			}
			return d.readPart(ctx, node, p)
		}

		if d.divided(); !slices.Equal(d.parts.Refused(), []string{"n2"}) {
			t.Errorf("%s: got the refused readers %q, want n2", name, d.parts.Refused())
		}
	}
}

func TestCoordinatorDoubtsParts(t *testing.T) {
	doubts := map[string]func(*divide.Report){
		"different states":   func(r *divide.Report) { r.Tops[0].Changed-- },
		"in the last backup": func(r *divide.Report) { r.Files = 4 },
		"may not read":       func(r *divide.Report) { r.Denied = slices.Repeat([]string{"d0/f00"}, 16) },
	}

	d := newDividedEnv(t, 2, Options{}, gridOfFiles(t, 4, 5))
	d.divided()

	for reason, change := range doubts {
		d.read = func(ctx context.Context, node string, p backup.Part) (backup.PartResult, error) {
			result, err := d.readPart(ctx, node, p)
			if node == "n2" {
				result.Data = changeReport(t, result.Data, change)
			}
			return result, err
		}

		d.wantAsUndivided(d.divided())
		got := d.repeatedFor(reason)
		if len(got) != 1 || got[0].NotOn != "n2" {
			t.Errorf("got %d parts repeated with %q, want one that avoids n2", len(got), reason)
		}
	}
}

// A range that has really lost its files is accepted from a second reader, or else read by the join.
func TestRangeThatHasShrunk(t *testing.T) {
	for _, others := range []bool{true, false} {
		dir := gridOfFiles(t, 4, 5)
		d := newDividedEnv(t, 2, Options{}, dir)
		d.divided()

		noError(t, os.RemoveAll(dir+"/d0"), os.Remove(dir+"/d1/f00"))
		if !others {
			d.seesAt("n2", t.TempDir())
		}

		snap := d.divided()
		d.wantAsUndivided(snap)

		leftToJoin := strings.Contains(fmt.Sprint(snap.Notes), "left to the backup's own node")
		got := len(d.repeatedFor("in the last backup"))
		if got != 1 || leftToJoin == others {
			t.Errorf("other readers %v: got %d repeated parts and the notes %q, want one", others, got, snap.Notes)
		}
	}
}

func TestPartsThatFail(t *testing.T) {
	d := newDividedEnv(t, 3, Options{}, gridOfFiles(t, 6, 5))
	d.read = func(ctx context.Context, node string, p backup.Part) (backup.PartResult, error) {
		switch p.Number {
		case 1:
			return backup.PartResult{}, errors.New("out of luck")
		case 2:
			_, err := d.readPart(ctx, node, p)
			return backup.PartResult{Data: []byte("junk")}, err
		}

		return d.readPart(ctx, node, p)
	}

	snap := d.divided()
	d.wantAsUndivided(snap)
	wantNote(t, snap, "out of luck")
}

func TestSourceOfReaderGoesAway(t *testing.T) {
	faults := map[string]func(at string) error{
		"unmounted":    func(at string) error { return unix.Unmount(at, unix.MNT_DETACH) },
		"mounted over": func(at string) error { return unix.Mount("none", at, "tmpfs", 0, "") },
	}

	dir := gridOfFiles(t, 4, 5)
	d := newDividedEnv(t, 2, Options{}, dir)

	for name, fault := range faults {
		at := bindTop(t, dir)
		t.Cleanup(func() { _ = unix.Unmount(at, unix.MNT_DETACH) })

		d.options.Task = name
		d.seesAt("n2", at)
		d.whileReading("n2", sync.OnceFunc(func() { _ = fault(at) }))

		d.wantAsUndivided(d.divided())
		d.wantRefused("n2")
	}
}

// The join reads a mount that the readers lack, hides nothing behind a mount that only they have, and
// tries again what they couldn't read.
func TestMountsThatDifferAmongReaders(t *testing.T) {
	dir := gridOfFiles(t, 4, 30)
	noError(t, os.MkdirAll(dir+"/d1/deep/mount", 0o755), os.Mkdir(dir+"/d0/common", 0o755))
	writeFiles(t, dir, map[string]string{"d2/deep/hidden/file": "x", "d3/deep/unreadable": "x"})

	other := bindTop(t, dir)
	mountNew(t, dir+"/d0/common", "")
	mountNew(t, dir+"/d1/deep/mount", "")
	mountNew(t, other+"/d2/deep/hidden", "")
	bindMount(t, dir+"/d0/common", other+"/d0/common")
	writeFiles(t, dir, map[string]string{"d0/common/a": "a", "d1/deep/mount/b": "b"})

	if err := cover(t, other+"/d3/deep/unreadable"); err != nil {
		t.Skipf("can't mount: %v", err)
	}

	d := newDividedEnv(t, 2, Options{}, dir)
	d.read = func(ctx context.Context, node string, p backup.Part) (backup.PartResult, error) {
		// The proof would refuse the readers if it happened to have a file in one of the mounts.
		return d.readPart(ctx, node, changeSpec(t, p, func(s *divide.Spec) { s.Proof.Marks = s.Proof.Marks[:1] }))
	}

	for _, oneFileSystem := range []bool{false, true} {
		d.source.OneFileSystem, d.options.Task = oneFileSystem, fmt.Sprint(oneFileSystem)
		d.seesAt("n1", other)
		d.seesAt("n2", other)

		snap := d.divided()
		d.wantAsUndivided(snap)
		d.wantRefused()
		wantNote(t, snap, "d1/deep/mount: read by the backup's own node")
		wantNote(t, snap, "d2/deep/hidden: read by the backup's own node")

		if notes := fmt.Sprint(snap.Notes); strings.Contains(notes, "common: read by") {
			t.Errorf("got the notes %s, want none about the common mount", notes)
		}
	}
}

// Each reader has a mount of its own, with another device number. The coordinator doesn't look at each
// file again.
func TestDividedOnNetworkMounts(t *testing.T) {
	const files = 400

	top := t.TempDir()
	noError(t, os.Rename(gridOfFiles(t, 4, files/4), top+"/data"), os.Link(top+"/data/d0/f00", top+"/data/d3/link"))

	server := slowfs.StartForTest(t, 0)
	own := server.MountForTest(t, top, slowfs.Options{})
	d := newDividedEnv(t, 2, Options{}, own.Dir+"/data")
	for _, node := range d.nodes {
		d.seesAt(node, server.MountForTest(t, top, slowfs.Options{}).Dir+"/data")
	}

	var snap backup.Snapshot
	for _, run := range []string{"first", "unchanged"} {
		noError(t, own.ResetCounters())
		snap = d.divided()

		counters, err := own.Counters()
		noError(t, err)
		if counters.Operations > files/2 {
			t.Errorf("%s: got %v on the coordinator, want at most %d operations", run, counters.ByKind, files/2)
		}
	}

	d.wantRefused()
	d.wantAsUndivided(snap)

	restored := d.restore(snap.ID)
	first, err := os.Stat(restored + "/d0/f00")
	noError(t, err)
	second, err := os.Stat(restored + "/d3/link")
	noError(t, err)

	if !os.SameFile(first, second) {
		t.Error("got two files, want two names of one")
	}
}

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

// What the parts of a cancelled backup have read is kept, for a divided backup or an undivided one.
func TestCancelDividedBackup(t *testing.T) {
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
	moves := map[string][2]string{
		"file":             {"d3/deep/file", "d0/deep/moved"},
		"file over a file": {"d3/deep/file", "d0/deep/old"},
		"folder":           {"d3/deep", "d0/deep/moved"},
		"file to the top":  {"d3/deep/file", "a"},
	}

	d := newDividedEnv(t, 2, Options{ctimeResolution: 10 * time.Millisecond})
	for name, move := range moves {
		dir := gridOfFiles(t, 4, 5)
		writeFiles(t, dir, map[string]string{"d3/deep/file": "moving", "d0/deep/old": "old"})
		d.source.Paths, d.options.Task = []string{dir}, name
		d.undivided() // takes longer than the resolution, so that the files count as old

		moved := make(chan struct{})
		d.read = func(ctx context.Context, node string, p backup.Part) (backup.PartResult, error) {
			if strings.HasPrefix(p.Name, "up to") {
				defer close(moved)
				defer os.Rename(dir+"/"+move[0], dir+"/"+move[1])
			} else {
				<-moved
			}

			return d.readPart(ctx, node, p)
		}

		snap := d.divided()
		d.wantAsUndivided(snap)
		d.wantRefused()
	}
}
