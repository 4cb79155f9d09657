package e2e

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"bcm/internal/test/testenv"
)

const rootUUID = "0b0e4f0c-5d1e-4c57-9a55-3f2f5d6b7c01"

// With the manual's commands, a Debian machine comes back onto an empty disk. That disk then starts from a mount.
func TestWholeMachine(t *testing.T) {
	testenv.Long(t, "installs Debian, and boots it twice in an emulator")
	needFUSE(t)
	needPrograms(t, "mmdebstrap", "sfdisk", "socat", "qemu-system-x86_64", "qemu-storage-daemon")
	g, start := newCheckingGrid(t, t.TempDir())
	start()

	k := emptyKitchen(t, g)
	k.must("mkdir old new images backup", "")
	old, disk := k.newDisk("old.raw", "900M"), k.newDisk("images/vda.raw", "1G")
	t.Cleanup(func() {
		_ = k.shell("kill $(cat vm.pid disk.pid); for d in old new files disk; do umount -Rl $d; done").Run()
	})

	k.restoreMachine(k.backUpMachine(old), old, disk)

	// A file that is synced last is only in the journal.
	k.must("mount "+disk+"p2 new && echo fresh > new/synced && sync new/synced && cp images/vda.raw live.raw && "+
		"umount new && mv live.raw images/vda.raw", "")
	task := k.newTask(k.dir + "/images")
	k.waitFor(k.backup(task), "succeeded")
	k.drillWith(task, "check-qemu vda.raw 'systemctl is-active named && rndc status'")

	k.useMountedImage(task)
}

// newDisk returns a loop device.
func (k *kitchen) newDisk(file, size string) string {
	device := k.must("truncate -s "+size+" "+file+" && losetup --find --show --partscan "+file, "/dev/loop")
	k.t.Cleanup(func() { k.must("losetup --detach "+device, "") })
	return device
}

// joinAs runs the agent of an enrolment, which has printed JSON.
func (k *kitchen) joinAs(printed, dataDir string, program ...string) *process {
	args := append(program[1:], "agent", "--data-dir", dataDir)
	args = append(args, agentFlags(k.t, printed)...)
	defer k.statusOf("web-1", "online")

	return k.monitor.start(k.t, "web-1", exec.Command(program[0], args...))
}

// backUpMachine installs Debian, and backs it up with the defaults. Its agent runs in a chroot.
func (k *kitchen) backUpMachine(disk string) (backup string) {
	here, err := filepath.Abs(".")
	check(k.t, err)
	k.must("set -e; d="+disk+" here="+here+" uuid="+rootUUID+`
		printf 'label: gpt\n,1M,21686148-6449-6E6F-744E-656564454649\n,,L\n' | sfdisk $d
		partx --update $d && mkfs.ext4 -q -U $uuid -L system ${d}p2
		mount ${d}p2 old
		bash $here/testdata/debian.sh $here/../../../.stamps/debian.tar old $uuid
		cp $(which bcm) old/tmp/
		for dir in dev proc sys; do mount --bind /$dir old/$dir; done`, "")

	printed := k.mustRun("client", "enroll", "web-1", "--json")
	agent := k.joinAs(printed, "/var/lib/bcm-agent", "chroot", k.dir+"/old", "/tmp/bcm")
	b := k.waitFor(k.backup("web-1"), "succeeded")
	agent.stop(syscall.SIGTERM)
	k.must("umount --recursive old && wipefs --all "+disk+"p2", "")

	return b.ID
}

func (k *kitchen) restoreMachine(backup, old, disk string) {
	steps := scriptsOf(k.t, "whole-machine.md", "1. Enrol a rescue system")
	typed := strings.NewReplacer(" ID", " "+backup, "/mnt", k.dir+"/new").Replace
	k.joinAs(k.must(strings.TrimSpace(steps[0])+" --json", "bcm agent"), k.t.TempDir(), k.bin)

	layout := k.must(typed(steps[1]), "sfdisk --dump "+old)
	expectSample(k.t, "whole-machine.md", strings.ReplaceAll(layout, old, "/dev/sda"))
	if !regexp.MustCompile(old + `p2: LABEL="system".*` + rootUUID).MatchString(layout) {
		k.t.Fatalf("the layout lacks the label or the UUID of /:\n%s", layout)
	}

	values := "old=" + old + " uuid=" + rootUUID + " label=system disk=" + disk + " root=" + disk + "p2\n"
	k.must(values+typed(steps[3]), "")
	k.must("blkid --probe "+disk+"p2", `LABEL="system"`)
	k.must(values+typed(steps[4]), "No error reported")
}

func (k *kitchen) useMountedImage(task string) {
	steps := scriptsOf(k.t, "mounts.md", "Start a virtual machine")
	steps[0] = strings.Replace(steps[0], "-accel kvm ", "", 1) // nested KVM may open, and then never boot a guest
	typed := strings.NewReplacer("/mnt/backup", k.dir+"/backup").Replace
	mount := k.mount(k.dir+"/backup", task)
	k.must("set -e\n"+typed(steps[2])+"cat files/synced\n"+steps[3], "fresh")

	k.must("set -e\n"+typed(steps[0]), "")
	k.eventually("the name server answers", func() error { return k.shell("grep 'named answers' console.log").Run() })

	// The mount dies. QEMU starts again, but with a halted processor, so that the guest doesn't write anew.
	mount.stop(syscall.SIGKILL)
	k.must("kill -9 $(cat vm.pid)", "")
	mount = k.mount(k.dir+"/backup", task)
	_, start, _ := strings.Cut(strings.TrimSpace(steps[0]), "\n")
	k.eventually("QEMU starts again", func() error { return k.shell(start + " -S").Run() })
	k.must(steps[1], "")

	mount.stop(syscall.SIGTERM)
	k.must("kill $(cat vm.pid)", "")
	k.eventually("QEMU has ended", func() error { return k.shell("qemu-img convert vda.qcow2 kept.raw").Run() })
	k.must(`mount -o offset=2M kept.raw files && mount -o offset=2M images/vda.raw new &&
		diff -r --no-dereference files/usr new/usr && cat files/written files/synced`, "written by the guest\nfresh")
}
