package e2e

import (
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/pki"
)

// smallDisk mounts a file system of the given size, or skips the test.
func smallDisk(t *testing.T, size string) string {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("SKIPPED: mounting a small disk needs root")
	}
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size="+size); err != nil {
		t.Skipf("SKIPPED: a small disk cannot be mounted here: %v", err)
	}

	t.Cleanup(func() { // exited processes keep files open for a moment
		check(t, poll(context.Background(), timeLimit, func(context.Context) error { return syscall.Unmount(dir, 0) }))
	})

	return dir
}

// A manager with a full disk rejects writes with the reason, still serves reads, and
// accepts writes again once there is space.
func TestDiskFillsUp(t *testing.T) {
	t.Parallel() // mostly waits

	disk := smallDisk(t, "400m")
	g := &testGrid{t: t, bin: binary(t), dir: filepath.Join(disk, "grid")}
	g.startForTest(smallestGrid...)
	write := func(name string) error {
		return g.callOne(t.Context(), g.file.Managers[0].URL, pki.NewID(), http.MethodPost,
			"/v1/clients", object{"name": name}, nil)
	}

	check(t, write("before"))

	filler := bcmtest.WriteFile(t, filepath.Join(disk, "filler"), "")
	file, err := os.OpenFile(filler, os.O_WRONLY, 0)
	check(t, err)
	check(t, errors.Join(syscall.Fallocate(int(file.Fd()), 0, 0, 200<<20), file.Close()))

	g.eventually("writes are refused", func() error {
		err := write("while-" + pki.NewID())
		p, refused := errors.AsType[*problem](err)
		switch {
		case err == nil:
			return errors.New("a write succeeded on a full disk")
		case !refused ||
			p.Status != http.StatusInsufficientStorage ||
			p.Code != "no_room" ||
			!strings.Contains(p.Detail, "less than 256 MiB free"):
			t.Fatalf("it is refused with %v", err)
		}

		return nil
	})

	var clients struct{ Total int }
	g.mustCall(http.MethodGet, "/v1/clients", nil, &clients)
	out, err := g.run("client", "add", "full")
	if err == nil || !strings.Contains(out, "less than 256 MiB free") {
		t.Errorf("the command line: %v; output:\n%s", err, out)
	}

	check(t, os.Remove(filler))
	g.eventually("writes are accepted again", func() error { return write("after-" + pki.NewID()) })
	before := clients.Total
	g.mustCall(http.MethodGet, "/v1/clients", nil, &clients)

	if clients.Total != before+1 {
		t.Errorf("%d clients, %d before there was space again: a rejected write took effect", clients.Total, before)
	}
}
