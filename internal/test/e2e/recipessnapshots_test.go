package e2e

import (
	"os"
	"strings"
	"testing"

	"bcm/internal/test/testenv"
)

// The manual's recipes for snapshots run as they are written.
func TestRecipesForSnapshots(t *testing.T) {
	testenv.Long(t, "makes two file systems")
	t.Parallel()
	needPrograms(t, "losetup")

	g := newTestGrid(t, "--demo=false", "--managers", "1", "--storages", "1", "--backup-managers", "1", "--sesam", "0")
	g.wantOutput(true, "client add fileserver")

	t.Run("btrfs", func(t *testing.T) { testBtrfsRecipe(emptyKitchen(t, g, "mkfs.btrfs")) })
	t.Run("LVM", func(t *testing.T) { testLVMRecipe(emptyKitchen(t, g, "mkfs.xfs")) })
}

// recipe returns a script of a section of the recipes, with the given paths and programs in the kitchen's folder.
func (k *kitchen) recipe(heading string, number int, moved ...string) string {
	var pairs []string
	for _, name := range moved {
		pairs = append(pairs, name, k.dir+"/"+strings.TrimPrefix(name, "/"))
	}

	return strings.NewReplacer(pairs...).Replace(scriptsOf(k.t, "recipes.md", heading)[number])
}

// mountSrv mounts a new file system at the folder srv.
func (k *kitchen) mountSrv(kind string) {
	k.t.Cleanup(func() { _ = k.shell("umount --lazy srv").Run() }) // it fails if mounting has failed
	k.must("mkdir srv && truncate -s 300M disk && mkfs."+kind+" -q disk && mount -o loop disk srv && date >srv/f", "")
}

// addProgram writes a script that stands for a program which needs more than the tests' kernel has.
func (k *kitchen) addProgram(name, script string) {
	check(k.t, os.WriteFile(k.dir+"/"+name+".txt", []byte("#!/bin/sh -e\ncd "+k.dir+"\n"+script), 0o600))
	k.must("install "+name+".txt "+name, "")
}

func testBtrfsRecipe(k *kitchen) {
	k.mountSrv("btrfs")
	k.must("cd srv && btrfs subvolume create home && mkdir mail && mount -t tmpfs none mail && touch {home,mail}/f", "")
	k.must(k.recipe("Snapshots", 0, "/srv")+"bcm task update srv --name shares --max-age 1h", "")

	k.waitFor(k.backup("shares"), "warning")
	k.awaitProtection("fileserver", "at.risk")
	k.must("! ("+k.cureOf("shares")+" --wait)", "is incomplete")
	k.must(k.cureOf("shares")+" --wait", "succeeded")
	k.awaitProtection("fileserver", "protected")
}

// A copy of the frozen disk stands for the snapshot of a volume. It has the same UUID, too.
func testLVMRecipe(k *kitchen) {
	k.mountSrv("xfs")
	const attach = "mkdir -p dev/vg; ln -s $(losetup --find --show copy) dev/vg/bcm-srv"
	k.addProgram("lvcreate", "test ! -e copy; fsfreeze -f srv; trap 'fsfreeze -u srv' EXIT; cp disk copy; "+attach)
	k.addProgram("lvremove", "device=$(readlink dev/$2); losetup -d $device; rm dev/$2 copy")
	k.t.Cleanup(func() { _ = k.shell("./lvremove --yes vg/bcm-srv").Run() }) // only a failed test leaves one

	k.must(k.recipe("Snapshots", 2, "/srv", "/mnt", "/dev/vg", "lvcreate", "lvremove"), "")
	k.must("./lvcreate", "") // as a crash leaves it
	b := k.waitFor(k.backup("srv"), "succeeded")
	k.must("bcm backup files "+b.ID+" /f --get - | cmp - srv/f && rmdir dev/vg mnt/bcm-srv", "")

	k.addProgram("lvcreate", "truncate -s 1M copy; "+attach)
	if b = k.waitFor(k.backup("srv"), "failed"); !strings.Contains(b.Error, "wrong fs type") {
		k.t.Errorf("got the error %q, want the one of mount", b.Error)
	}
}
