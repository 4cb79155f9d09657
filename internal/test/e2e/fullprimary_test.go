package e2e

import (
	"crypto/rand"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/internal/test/testenv"
)

// A prune rewrites a pack while the secondary copy is away, and the new pack is damaged before that copy gets it. Only
// its older pack has the data then, and the primary has no room for it.
func TestFullPrimaryLeavesItsRepairToACopy(t *testing.T) {
	testenv.Long(t, "it fills a disk")
	needPrograms(t, "mkfs.ext4", "nsenter")
	if _, err := output(exec.Command("unshare", "--mount", "losetup", "--find")); err != nil {
		t.Skipf("SKIPPED: a disk can't be mounted here: %v", err)
	}

	t.Parallel()
	g := newTestGrid(t, "--managers", "1", "--storages", "1", "--sesam", "0")
	s, source := g.newTightStorage("ext4"), t.TempDir()
	g.mustRun("client", "add", "web", "--storage-label", "disk=own")
	g.mustRun("task", "add", "web", "--client", "web", "--path", source)

	makeTree(t, source, 40, 1)
	for _, name := range []string{"kept", "deleted"} {
		data := make([]byte, 9<<20)
		_, _ = rand.Read(data) // it never fails
		bcmtest.WriteFile(t, filepath.Join(source, name), string(data))
	}

	first := g.waitFor(g.backup("web"), "succeeded")
	check(t, os.Remove(filepath.Join(source, "deleted")))
	pinned := g.waitFor(g.backup("web"), "succeeded")
	g.mustRun("backup", "pin", pinned.ID)

	g.mustRun("node", "update", "storage-1", "--label", "disk=own")
	g.mustRun("client", "update", "web", "--copies", "2")
	g.awaitOutput(`storage-1.*whole`, "storage repository show web")
	g.awaitOutput("", "node mode storage-1 maintenance --yes")

	s.bcm("backup remove --yes " + first.ID)
	s.bcm("backup empty-bin --yes")
	s.bcm("storage space tight --free --give-up " + s.disk + "/bcm --yes")
	g.awaitOutput("has given up the deleted data", "audit list --action storage.give-up")
	s.shell(`for pack in $(find "$0/bcm/blobs" -name 'p*' -size +1M); do
		echo damaged | dd of="$pack" bs=1 seek=300000 conv=notrunc; done`)
	s.fill()

	g.awaitOutput("", "node mode storage-1 active")
	g.awaitOutput(`storage-1.*damaged`, "storage repository show web")
	s.fails("storage repository repair web", "must stay free")
	g.awaitOutput(`storage-1 .*primary`, "storage repository show web")
	s.fails("storage repository repair web", "the copy on tight is not up to date yet")
	g.restoreEqual(pinned, source)
}
