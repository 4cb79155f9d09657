package e2e

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// newRoomyStorage starts a storage with the label disk=own. The machine's disk may count as full.
func (g *testGrid) newRoomyStorage(name string) (dir string, stop func(syscall.Signal)) {
	dir = filepath.Join(smallDisk(g.t, "512m"), name)
	return dir, g.storageWith(name, dir, "labels: {disk: own}\nsite: here\nstorage: {reserve: 0}")
}

func newImage(t *testing.T, mib int, seed byte) (folder string) {
	t.Helper()
	folder, data := t.TempDir(), make([]byte, mib<<20)
	rand.NewChaCha8([32]byte{seed}).Read(data)
	check(t, os.WriteFile(filepath.Join(folder, "disk.img"), data, 0o644))
	return folder
}

func TestAGridGrows(t *testing.T) {
	t.Parallel() // mostly waits

	g := newTestGrid(t, "--demo=false", "--managers", "1", "--storages", "0", "--sesam", "0")
	g.awaitOutput("", "settings set --auto-balance=false")
	first, _ := g.newRoomyStorage("one")

	var restores []func()
	backUp := func(name string, mib int) (id string) {
		source := newImage(t, mib, name[0])
		makeTree(t, source, 10, 1)
		g.awaitOutput("", fmt.Sprintf("task add %s --client %[1]s --path %s --yes", name, source))
		b := g.waitFor(g.backup(name), "succeeded")
		restores = append(restores, func() { g.restoreEqual(b, source) })
		return b.ID
	}
	for _, name := range []string{"db", "web"} {
		g.awaitOutput("", "client add "+name)
		backUp(name, 2)
	}

	g.awaitExit(2, "2 stripes need as many storages", "client", "add", "nas", "--stripes", "2")
	second, _ := g.newRoomyStorage("two")
	g.awaitOutput(`(?s)one +two .*proposed.*falls from 200 %`, "storage balance --dry-run")
	g.awaitOutput("all moves are done", "storage balance --yes --wait")
	g.awaitOutput("nothing to move", "storage balance")

	state := filepath.Join(t.TempDir(), "state")
	g.awaitOutput("the risk grows", "client add nas --stripes 2")
	g.awaitOutput("", "operator snapshot save "+state)
	backUp("nas", 70)
	for _, dir := range []string{first, second} {
		if packs, _ := filepath.Glob(dir + "/storage/blobs/" + g.repositoryID("nas") + "*/*/p*"); len(packs) == 0 {
			t.Errorf("%s has no pack of the striped client, want some", dir)
		}
	}
	for _, restore := range restores {
		restore()
	}

	g.awaitOutput("", "task add slow --client web --limit 1MiB --path "+newImage(t, 4, 0))
	slow := g.waitFor(g.backup("slow"), "succeeded")
	g.awaitOutput("Bottleneck:? +the task's bandwidth limit", "backup explain "+slow.ID)

	// A state from before the first backup finds all stripes again, and adds none.
	g.awaitOutput("", "operator snapshot restore --yes "+state)
	g.awaitOutput(`(?s)Volume 1.*gets the new data.*Volume 2.*gets the new data`, "storage repository show nas")
	g.awaitOutput("", "storage repository verify nas --percent 100")
}
