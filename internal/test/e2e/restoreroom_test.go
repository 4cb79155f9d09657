package e2e

import (
	"path"
	"testing"
)

func TestRestoreOnANearlyFullDisk(t *testing.T) {
	t.Parallel()
	k := emptyKitchen(t, newTestGrid(t, "--managers=1"), "mount")
	k.must("mkdir data && mount -t tmpfs -o size=3m none data", "")
	t.Cleanup(func() { k.must("umount data", "") })

	// Files with several names are restored last.
	const change = "head -c 2M /dev/urandom > data/db && ln -f data/db data/db2 && echo > data/a "
	k.must(change+"old", "")
	id := k.waitFor(k.backup(k.newTask(k.dir+"/data")), "succeeded").ID
	restore := "bcm restore " + id + " --origin --exact --yes "

	k.must(change+"newer", "")
	k.must("! "+restore+"--dry-run", "needs about 2.00 MiB")
	k.must("! "+restore+"&& grep newer data/a", "nothing was changed")
	k.must("! "+restore+"--no-room-check && grep old data/a", "now mixed: only some files are restored (1 replaced)")
	k.must("bcm job log $(bcm job list -q --kind restore | head -1)", "replaced before the restore stopped")

	k.must(change+"newer && touch data/db3 data/later", "")
	k.must(restore+"--exclude 'db*' && grep old data/a && test -e data/db3 -a ! -e data/later", "you excluded")

	var imported shownRun
	k.mustRun("client", "add", "moved")
	k.mustCall("POST", "/v1/backups", object{
		"client":        "moved",
		"source":        object{"paths": []string{k.dir}},
		"taken_at":      "2024-01-31T02:00:00Z",
		"allow_overlap": true,
	}, &imported)
	k.waitFor(path.Join("/v1/backups", imported.ID), "succeeded")
	k.must("! bcm restore "+imported.ID+" --origin --exact --yes", "is an import")
}
