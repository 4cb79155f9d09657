package removable_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/removable"
	"bcm/fsm"
)

func noError(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func newBinding(t *testing.T) disk.Binding {
	return disk.Binding{Dir: filepath.Join(t.TempDir(), "bcm"), DataDir: t.TempDir()}
}

// own leaves the files of a store that a node has opened.
func own(t *testing.T, b disk.Binding, node string) {
	t.Helper()
	noError(t, os.MkdirAll(b.Dir+"/blobs", 0o700), b.Record(), b.RecordOwner(node))
}

// mustRestart reports whether the node ends its run within some seconds.
func mustRestart(t *testing.T, d *removable.Disk) bool {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()

	return errors.Is(d.Watch(ctx, "a", func() bool { return true }), agent.ErrRestart)
}

func TestNodeKnowsItsOwnDisk(t *testing.T) {
	for name, c := range map[string]struct {
		prepare            func(*testing.T, disk.Binding)
		isMounted, problem bool
	}{
		"a new node with an empty disk": {func(*testing.T, disk.Binding) {}, true, false},
		"its own disk":                  {func(t *testing.T, b disk.Binding) { own(t, b, "a") }, true, false},
		"an empty mount point": {func(t *testing.T, b disk.Binding) {
			own(t, b, "a")
			noError(t, os.Rename(b.Dir, b.Dir+"-away"))
		}, false, false},
		"another node's disk": {func(t *testing.T, b disk.Binding) {
			own(t, disk.Binding{Dir: b.Dir + "-away", DataDir: b.DataDir}, "a")
			own(t, disk.Binding{Dir: b.Dir, DataDir: t.TempDir()}, "b")
		}, false, false},
		"a new node with another's disk": {func(t *testing.T, b disk.Binding) {
			own(t, disk.Binding{Dir: b.Dir, DataDir: t.TempDir()}, "b")
		}, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBinding(t)
			c.prepare(t, b)

			d := removable.New(b, hclog.NewNullLogger())
			isOpen, got := d.Begin("a"), d.Report()
			if isOpen || (got.Mount != 0) != c.isMounted || (got.Problem != "") != c.problem {
				t.Errorf("got %+v and open %v", got, isOpen)
			}
		})
	}
}

func TestNewNodeNeverTakesAMountPointThatBecameEmpty(t *testing.T) {
	b := newBinding(t)
	own(t, disk.Binding{Dir: b.Dir, DataDir: t.TempDir()}, "b")
	d := removable.New(b, hclog.NewNullLogger())

	noError(t, os.Rename(b.Dir, b.Dir+"-away"))
	d.Begin("a")
	if got := d.Report(); got.Mount != 0 {
		t.Errorf("got %+v, want no disk", got)
	}
}

func TestDiskIsOpenOnlyWhileTheClusterWantsThisMount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBinding(t)
		own(t, b, "a")
		d := removable.New(b, hclog.NewNullLogger())
		d.Begin("a")

		step := func(what string, isOpen bool) {
			t.Helper()
			if !mustRestart(t, d) || d.Begin("a") != isOpen || mustRestart(t, d) {
				t.Errorf("%s: got %+v, want one restart and open %v", what, d.Report(), isOpen)
			}
		}
		order := func(mount uint64) { d.Role(nil).Keep(fsm.Order{Mount: mount}, fsm.Fence{}) }

		order(d.Report().Mount)
		step("wanted", true)
		order(0)
		step("released", false)
		order(d.Report().Mount)
		step("wanted again", true)

		noError(t, os.Rename(b.Dir, b.Dir+"-away"))
		step("pulled", false)
		noError(t, os.Rename(b.Dir+"-away", b.Dir))
		if mustRestart(t, d) || d.Report().Mount == 0 {
			t.Errorf("got %+v, want a new mount that waits for an order", d.Report())
		}
	})
}
