package e2e

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// One backup is larger than each storage, and goes on with the next one in the same attempt. The
// repository then gets a volume by plan, which a restored state has to find again.
func TestRepositoryOutgrowsItsStorage(t *testing.T) {
	t.Parallel() // mostly waits

	// The third storage needs a disk of its own too, because that of the machine may count as full.
	disks := map[string]string{"one": smallDisk(t, "64m"), "two": smallDisk(t, "64m"), "three": smallDisk(t, "256m")}
	g := newTestGrid(t, "--managers", "1", "--storages", "1", "--sesam", "0")

	stops := map[string]func(syscall.Signal){}
	start := func(name string) {
		stops[name] = g.storageWith(name, filepath.Join(disks[name], name), "storage: {reserve: 0}")
		g.awaitOutput("", "node update "+name+" --label disk=own")
	}

	start("one")
	start("two")

	source := t.TempDir()
	makeTree(t, source, 20, 1)

	random := rand.NewChaCha8([32]byte{26})
	addFile := func(name string, size int) {
		data := make([]byte, size)
		random.Read(data)
		check(t, os.WriteFile(filepath.Join(source, name), data, 0o644))
	}

	addFile("large", 72<<20)
	g.awaitOutput("", "client add nas --storage-label disk=own")
	g.awaitOutput("", "task add nas --client nas --path "+source)
	if first := g.waitFor(g.backup("nas"), "succeeded"); first.Attempt != 1 {
		t.Errorf("the backup needed %d attempts, want 1", first.Attempt)
	}

	g.awaitOutput(`(?s)Volume 1:? +nas, .*Volume 2:? +nas.vol2, .* gets the new data`, "repository show nas")
	if list, _ := g.run("repository", "list"); strings.Contains(list, "vol2") {
		t.Errorf("got the list\n%s\nwant no row for the volume", list)
	}

	start("three")
	state := filepath.Join(t.TempDir(), "state")
	g.awaitOutput("", "operator snapshot save "+state)
	g.awaitOutput("repository nas continues on three", "repository extend nas --storage three")

	addFile("small", 1<<20)
	second := g.waitFor(g.backup("nas"), "succeeded")
	if packs, _ := filepath.Glob(filepath.Join(disks["three"], "three/storage/blobs/*/*/p*")); len(packs) != 1 {
		t.Errorf("the third volume has the packs %v, want one", packs)
	}

	file := filepath.Join(t.TempDir(), "small")
	g.awaitOutput("", "backup files "+second.ID+" "+filepath.Join(source, "small")+" --get "+file)

	want, errWant := sumOf(filepath.Join(source, "small"))
	got, errGot := sumOf(file)
	check(t, errors.Join(errWant, errGot))
	if !bytes.Equal(got, want) {
		t.Errorf("the download has the checksum %x, want %x", got, want)
	}

	g.awaitOutput("", "operator snapshot restore --yes "+state)
	g.awaitOutput(`(?s)Volume 3.*On three`, "repository show nas")

	// It would end with a warning if it had missed the pack of the third volume.
	third := g.waitFor(g.backup("nas"), "succeeded", "warning")
	if third.Status != "succeeded" {
		t.Errorf("the backup after the restore ended with %q, want no warning", third.Error)
	}

	g.drain("three")
	stops["three"](syscall.SIGTERM)
	g.restoreEqual(third, source)
}
