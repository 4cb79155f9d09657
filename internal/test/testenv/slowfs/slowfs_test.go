package slowfs

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// waitForInFlight waits until a mount has a number of operations in flight.
func waitForInFlight(t *testing.T, m *Mount, want int) {
	t.Helper()
	timeout := time.After(20 * time.Second)
	for again := time.Tick(time.Millisecond); ; {
		got, err := m.Counters()
		if got.InFlight == want {
			return
		}

		select {
		case <-again:
		case <-timeout:
			_ = m.Unmount()
			t.Fatalf("got %d operations in flight and %v, want %d", got.InFlight, err, want)
		}
	}
}

func TestMountsShareOneFolder(t *testing.T) {
	folder, server := t.TempDir(), StartForTest(t, 0)
	a, b := server.MountForTest(t, folder, Options{}), server.MountForTest(t, folder, Options{})

	var inA, inB unix.Stat_t
	value := make([]byte, 5)
	err := errors.Join(
		os.WriteFile(filepath.Join(a.Dir, "file"), []byte("content"), 0o640),
		os.Link(filepath.Join(a.Dir, "file"), filepath.Join(a.Dir, "link")),
		unix.Setxattr(filepath.Join(a.Dir, "file"), "trusted.name", []byte("value"), 0),
		unix.Stat(filepath.Join(a.Dir, "file"), &inA),
		unix.Stat(filepath.Join(b.Dir, "link"), &inB),
	)
	if err != nil {
		t.Fatal(err)
	}

	if inA.Ino != inB.Ino || inA.Dev == inB.Dev || inB.Nlink != 2 {
		t.Errorf("got %+v and %+v, want one inode with two names on two devices", inA, inB)
	}
	if _, err := unix.Getxattr(filepath.Join(b.Dir, "link"), "trusted.name", value); string(value) != "value" {
		t.Errorf("got the attribute %q and %v, want %q", value, err, "value")
	}
	if got, err := os.ReadFile(filepath.Join(b.Dir, "link")); string(got) != "content" {
		t.Errorf("got %q and %v, want %q", got, err, "content")
	}
	if got, _ := b.Counters(); got.ByKind["read"] == 0 {
		t.Errorf("got the operations %v, want a read among them", got.ByKind)
	}
}

func TestLimits(t *testing.T) {
	const operations, delay = 12, 10 * time.Millisecond

	for _, c := range []struct{ own, shared, wantRounds int }{{2, 0, 3}, {0, 2, 6}} {
		folder, server := t.TempDir(), StartForTest(t, c.shared)
		o := Options{Delay: delay, Limit: c.own}
		mounts := []*Mount{server.MountForTest(t, folder, o), server.MountForTest(t, folder, o)}

		var lookups sync.WaitGroup
		for i := range operations {
			lookups.Go(func() { _, _ = os.Lstat(filepath.Join(mounts[i%2].Dir, fmt.Sprint(i))) })
		}

		lookups.Wait()
		got, _ := server.Counters()
		if want := time.Duration(c.wantRounds) * delay; got.Busy < want {
			t.Errorf("%+v: got operations in flight for %v, want at least %v", c, got.Busy, want)
		}
		if got.Operations != operations {
			t.Errorf("%+v: got the operations %v, want %d", c, got.ByKind, operations)
		}
	}
}

// The kernel has no limit of its own for lookups in one directory, and unmounting ends them.
func TestUnmountWhileHanging(t *testing.T) {
	const operations = 100
	m := StartForTest(t, 0).MountForTest(t, t.TempDir(), Options{Delay: time.Hour})

	var lookups sync.WaitGroup
	for i := range operations {
		lookups.Go(func() {
			if _, err := os.Lstat(filepath.Join(m.Dir, fmt.Sprint(i))); err == nil {
				t.Error("got a file, want an error")
			}
		})
	}

	waitForInFlight(t, m, operations)
	if err := m.Unmount(); err != nil {
		t.Error(err)
	}

	lookups.Wait()
}
