package e2e

import (
	"fmt"
	"net/http"
	"testing"

	"bcm/internal/test/testenv"
)

// Like [TestDamagedBlobs], but a second copy is behind, and the damaged storage is drained and switched off.
// The secondary copy takes over before anybody knows of its damage.
func TestDrainOfTheOnlyIntactCopy(t *testing.T) {
	t.Parallel()
	g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0")
	c := g.newCopiedClient("web", 2)
	c.changePack(g, c.storages[1], 10)
	g.newDiskStorage("third")

	g.drain(c.storages[0])
	g.mustRun("node", "remove", c.storages[0], "--force", "--yes")
	g.restoreEqual(c.backup, c.source)
}

func TestDamagedBlobsDuringADrain(t *testing.T) {
	testenv.Long(t, "a further grid")
	t.Parallel()

	g := &damageTable{storages: make(map[string]*exposedStorage)}
	g.testGrid = newTestGrid(t, "--demo=false", "--managers=1", "--backup-managers=1", "--storages=0", "--sesam=0")
	add := func(name string) { g.storages[name] = newExposedStorage(g.testGrid, name, "disk") }

	for _, kind := range blobKinds {
		for _, damage := range []string{blobMissing, blobChanged, blobUnreadable} {
			for copies := 1; copies <= 2 && kind.name != "maintenance"; copies++ {
				c := &damageCase{kind: kind, damage: damage, place: "disk"}
				c.copies, c.name = copies, fmt.Sprint(kind.name, "-", damage, "-", copies)
				g.cases = append(g.cases, c)
			}
		}
	}

	add("disk-1")
	g.setPassphrase()
	g.each("first backup", g.prepare)
	add("disk-2")
	g.each("copy", func(in *testGrid, c *damageCase) {
		if c.copies > 1 {
			in.awaitCopies(c.name, "disk-1", "disk-2")
		}
	})

	g.secrets = g.repositoryPasswords()
	g.storages["disk-2"].stop()
	g.each("damage", func(in *testGrid, c *damageCase) {
		c.copies = 1 // the other one lacks the blobs of the second backup
		c.chooseBlob(in)
		c.inflict(in.t, g.secrets[c.namespace])
	})

	g.storages["disk-2"].start()
	add("disk-3")
	g.drainDamaged("disk-1")
	g.storages["disk-1"].stop()

	g.each("judge", func(in *testGrid, c *damageCase) {
		var r struct{ Storages []string }
		in.mustCall(http.MethodGet, "/v1/repositories/"+c.name, nil, &r)
		if c.storage = g.storages[r.Storages[0]]; c.heals() {
			c.mustBackUp(in)
		}

		c.judge(in)
	})
}
