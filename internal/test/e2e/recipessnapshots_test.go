package e2e

import (
	"os"
	"strings"
	"testing"

	"bcm/internal/test/testenv"
)

// The manual's recipes for disks and snapshots run as they are written.
func TestRecipesForDisks(t *testing.T) {
	testenv.Long(t, "makes four file systems")
	t.Parallel()
	needPrograms(t, "losetup")

	g := newTestGrid(t, "--demo=false", "--managers", "1", "--storages", "1", "--backup-managers", "1", "--sesam", "0")
	g.wantOutput(true, "client add host-1")
	g.wantOutput(true, "client add fileserver")

	t.Run("btrfs", func(t *testing.T) { testBtrfsRecipe(emptyKitchen(t, g, "mkfs.btrfs")) })
	t.Run("LVM", func(t *testing.T) { testLVMRecipe(emptyKitchen(t, g, "mkfs.xfs")) })
	t.Run("machine", func(t *testing.T) { testMachineRecipe(emptyKitchen(t, g, "mkfs.btrfs")) })
	t.Run("disk", func(t *testing.T) { testDiskRecipe(emptyKitchen(t, g, "mkfs.ext4", "perl")) })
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
	k.must(k.cureOf("shares")+" --wait", "warning")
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

func testMachineRecipe(k *kitchen) {
	k.mountSrv("btrfs")
	k.addProgram("virsh", `case $1 in list | dumpxml) echo guest ;; *) printf '%s ' $1 >>calls ;; esac`)
	k.must("mkdir srv/images\n"+k.recipe("Snapshots", 3, "/srv", "virsh"), "")

	const calls = "domfsfreeze domfsthaw domfsthaw"
	k.waitFor(k.backup("guest"), "succeeded")
	k.must("cat calls && rm calls && test ! -e srv/.bcm-guest", calls)

	k.must("umount srv && mkdir srv/images", "") // so that the snapshot fails
	k.waitFor(k.backup("guest"), "failed")
	k.must("cat calls", calls)
}

func testDiskRecipe(k *kitchen) {
	device := k.must("truncate -s 40M disk && losetup --find --show disk", "/dev/")
	k.t.Cleanup(func() { _ = k.shell("umount m; losetup -d " + device).Run() })
	k.exports += "disk=" + device + "\n"
	k.must("mkdir -p m dev/vg && ln -s $disk dev/vg/guest\n"+k.recipe("Disks", 0, "/dev/vg"), "")

	k.must("! bcm backup run --wait disk", "is empty")
	k.must("mkfs.ext4 -q $disk && mount $disk m && head -c 25M /dev/urandom >m/f", "")
	k.must("! bcm backup run --wait disk", "busy")
	k.must("umount m && ! bcm backup run --wait disk 3<$disk", "is in use")

	b := k.waitFor(k.backup("disk"), "succeeded")
	restore := strings.ReplaceAll(k.recipe("Disks", 1, "/dev/vg"), " ID ", " "+b.ID+" ")
	k.must("cp $disk good && wipefs -a $disk && "+restore, "")
	k.must("cmp good $disk && wipefs -a $disk && cp $disk wiped", "")

	k.must("rm $(find "+string(k.diskOf("storage-1"))+" -type f -name 'p*' -size +1M | xargs ls -S | tail -1)", "")
	k.must("! "+restore, "")
	k.must("cmp wiped $disk", "")
}
