package kopia

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/fxamacker/cbor/v2"
	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/divide"
	"bcm/agent/backup/kopia/source"
	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/slowfs"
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
	testenv.Long(t, dividedIsLong)

	changes := map[string]func(*source.IdentityProof){
		"another machine": func(p *source.IdentityProof) { p.FileSystem += " cloned" },
		"another user":    func(p *source.IdentityProof) { p.User++ },
		"an older state":  func(p *source.IdentityProof) { p.States[len(p.States)-1].Changed++ },
		"a lacking file":  func(p *source.IdentityProof) { p.States[len(p.States)-1].Path += "-new" },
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
	testenv.Long(t, dividedIsLong)

	doubts := map[string]func(*divide.Report){
		"different states":   func(r *divide.Report) { r.Uppermost[0].Changed-- },
		"in the last backup": func(r *divide.Report) { r.Files = 4 },
		"may not read":       func(r *divide.Report) { r.Denied = []string{"gone", "d0/f00"} },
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
	testenv.Long(t, dividedIsLong)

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
		return d.readPart(ctx, node, changeSpec(t, p, func(s *divide.Spec) { s.Proof.States = s.Proof.States[:1] }))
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

func TestCoordinatorLosesMount(t *testing.T) {
	dir := gridOfFiles(t, 4, 5)
	noError(t, os.Mkdir(dir+"/d1/mount", 0o755))
	if err := unix.Mount("none", dir+"/d1/mount", "tmpfs", 0, ""); err != nil {
		t.Skipf("can't mount: %v", err)
	}

	unmount := sync.OnceFunc(func() { _ = unix.Unmount(dir+"/d1/mount", unix.MNT_DETACH) })
	t.Cleanup(unmount)

	d := newDividedEnv(t, 2, Options{}, dir)
	d.read = func(ctx context.Context, node string, p backup.Part) (backup.PartResult, error) {
		unmount()
		return d.readPart(ctx, node, p)
	}

	if got := fmt.Sprint(d.divided().Warnings); !strings.Contains(got, "d1/mount: its file system was unmounted") {
		t.Errorf("got the warnings %s, want one about the mount", got)
	}
}

// Each reader has a mount of its own, with another device number. The coordinator doesn't look at each
// file again.
func TestDividedOnNetworkMounts(t *testing.T) {
	testenv.Long(t, dividedIsLong)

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
