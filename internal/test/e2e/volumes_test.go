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

	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/s3server"
)

// One backup is larger than each storage, and goes on with the next one in the same attempt. The
// repository then gets a volume by plan, which a restored state has to find again.
func TestRepositoryOutgrowsItsStorage(t *testing.T) {
	t.Parallel() // mostly waits

	// The third storage needs a disk of its own too, because that of the machine may count as full.
	// The second one has room to count a pack twice, as storages do while they write it.
	disks := map[string]string{"one": smallDisk(t, "64m"), "two": smallDisk(t, "70m"), "three": smallDisk(t, "256m")}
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

	g.awaitOutput(`(?s)Volume 1:? +nas, .*Volume 2:? +nas.vol2, .* gets the new data`, "storage repository show nas")
	if list, _ := g.run("storage", "repository", "list"); strings.Contains(list, "vol2") {
		t.Errorf("got the list\n%s\nwant no row for the volume", list)
	}

	start("three")
	state := filepath.Join(t.TempDir(), "state")
	g.awaitOutput("", "operator snapshot save "+state)
	g.awaitOutput("repository nas continues on three", "storage repository extend nas --storage three")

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
	g.awaitOutput(`(?s)Volume 3.*On three`, "storage repository show nas")

	// It would end with a warning if it had missed the pack of the third volume.
	third := g.waitFor(g.backup("nas"), "succeeded", "warning")
	if third.Status != "succeeded" {
		t.Errorf("the backup after the restore ended with %q, want no warning", third.Error)
	}

	g.drain("three")
	stops["three"](syscall.SIGTERM)
	g.restoreEqual(third, source)
}

// The locked bucket fills up. Only a person may continue without it, and a prune then reaches the copies
// of both volumes.
func TestVolumeKeepsItsLock(t *testing.T) {
	testenv.Long(t, "waits for the size of a bucket and for a prune")
	t.Parallel()

	cloud := newBucketStorage(t, s3server.Shared(t, s3server.MinIO), "cloud", "lock_for: 30d", "capacity: 12MB")
	disks := map[string]string{"one": smallDisk(t, "256m"), "two": smallDisk(t, "256m")}
	g := newTestGrid(t, "--demo=false", "--managers=1", "--storages=0")

	cloud.start(g)
	for name, disk := range disks {
		g.storageWith(name, filepath.Join(disk, name), "storage: {reserve: 0}")
	}

	source := t.TempDir()
	g.mustRun("client", "add", "nas", "--copies", "2")
	g.mustRun("task", "add", "nas", "--client", "nas", "--path", source)

	// A first copy that would fill the bucket may go to a disk instead.
	check(t, os.WriteFile(filepath.Join(source, "small"), []byte("small"), 0o644))
	first := g.waitFor(g.backup("nas"), "succeeded")
	g.awaitOutput(`On cloud:? +whole`, "storage repository show nas")

	data := make([]byte, 10<<20)
	rand.NewChaCha8([32]byte{27}).Read(data)
	check(t, os.WriteFile(filepath.Join(source, "large"), data, 0o644))
	g.waitFor(g.backup("nas"), "succeeded")
	g.eventually("the alert says what a new volume would lack", func() error {
		if alerts, _ := g.run("alert", "list", "--json"); !strings.Contains(alerts, "locked like that on cloud") {
			return errors.New(alerts)
		}
		return nil
	})

	g.waitFor(g.backup("nas"), "succeeded")
	if shown, _ := g.run("storage", "repository", "show", "nas"); strings.Contains(shown, "vol2") {
		t.Fatalf("got\n%s\nwant no further volume", shown)
	}

	g.awaitOutput("less protected: it has no copy that is locked like that on cloud", "storage repository extend nas")
	g.awaitNoAlerts("volume_")

	makeTree(t, source, 3, 1)
	last := g.waitFor(g.backup("nas"), "succeeded")
	g.mustRun("backup", "remove", first.ID, "--yes")
	g.mustRun("backup", "empty-bin", "--yes")
	g.mustRun("settings", "set", "--prune-every", "1m")
	g.awaitTotal("/v1/jobs?kind=prune&status=succeeded", 1)
	g.mustRun("settings", "set", "--prune-every", "24h")

	g.awaitOutput(`(?s)On cloud:? +whole.*Volume 2.*On (one|two):? +whole`, "storage repository show nas")
	g.awaitTotal("/v1/jobs?status=failed", 0)
	g.restoreEqual(last, source)
}
