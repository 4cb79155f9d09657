package deploy_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

const mebibyte = 1 << 20

// swapDisk is an ext4 image on a loop device. Hosts mount it at /mnt/swap.
type swapDisk struct {
	t      *testing.T
	name   string // also of its storage
	device string // outside of the hosts
}

// newSwapDisk formats a disk. It skips the test if this machine doesn't allow that.
func (n network) newSwapDisk(t *testing.T, name string) *swapDisk {
	t.Helper()

	// Without the lazy initialisation, all later writes are those of bcm.
	const format = `truncate -s 2G "$1"
mkfs.ext4 -q -m 0 -N 20000 -J size=16 -E lazy_itable_init=0,lazy_journal_init=0 "$1"
losetup --find --show "$1"`
	image := filepath.Join(n.disks, name+".img")
	out, err := exec.CommandContext(t.Context(), "sh", "-ec", format, "sh", image).CombinedOutput()
	if err != nil {
		t.Skipf("SKIPPED: this needs loop devices and mkfs.ext4: %v: %s", err, out)
	}

	d := &swapDisk{t: t, name: name, device: strings.TrimSpace(string(out))}
	held, err := os.Open(d.device)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { held.Close() })

	// This takes effect when the device is closed, also if the test is killed.
	if out, err := exec.CommandContext(t.Context(), "losetup", "--detach", d.device).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	return d
}

// attribute returns the words of one of the kernel's files about the device.
func (d *swapDisk) attribute(name string) []string {
	d.t.Helper()
	text, err := os.ReadFile(filepath.Join("/sys/block", filepath.Base(d.device), name))
	if err != nil {
		d.t.Fatal(err)
	}

	return strings.Fields(string(text))
}

// bytesWritten returns how much has been written to the device.
func (d *swapDisk) bytesWritten() int {
	d.t.Helper()
	const writtenSectors, sectorBytes = 6, 512
	sectors, err := strconv.Atoi(d.attribute("stat")[writtenSectors])
	if err != nil {
		d.t.Fatal(err)
	}

	return sectors * sectorBytes
}

// mount attaches a disk, and mounts it without an entry in /etc/fstab.
func (h *host) mount(d *swapDisk) {
	h.t.Helper()
	numbers := strings.Replace(d.attribute("dev")[0], ":", " ", 1)
	h.mustRun(fmt.Sprintf("[ -e /dev/%[1]s ] || mknod /dev/%[1]s b %[2]s\n"+
		"mkdir -p /mnt/swap && mount /dev/%[1]s /mnt/swap", d.name, numbers))
}

// unmount unmounts a disk at the first attempt. The kernel lists a file system as long as any mount namespace has it.
func (h *host) unmount(d *swapDisk) {
	h.t.Helper()
	h.mustRun("umount /mnt/swap")
	h.await("[ ! -e /sys/fs/ext4/" + filepath.Base(d.device) + " ]")
}

// pull cuts the mounted disk off. It loses all that was not synced, and fails each further access.
func (h *host) pull() {
	h.t.Helper()
	const shutDown, withoutFlush = 0x8004587d, 2 // EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH

	root, err := os.Open(h.path("/mnt/swap"))
	if err != nil {
		h.t.Fatal(err)
	}
	defer root.Close()

	if err := unix.IoctlSetPointerInt(int(root.Fd()), shutDown, withoutFlush); err != nil {
		h.t.Fatal(err)
	}
}

// awaitDisk waits until the storage of a disk is online, and the disk is in a state.
func (h *host) awaitDisk(d *swapDisk, state string) {
	h.t.Helper()
	h.await(fmt.Sprintf("bcm storage show %[1]s; bcm storage list | grep '%[1]s .* online .* %[2]s '", d.name, state))
}

// addDisk makes a disk a removable storage, and takes it away after its first turn.
func (h *host) addDisk(d *swapDisk) {
	h.t.Helper()
	command := "bcm setup --disk /mnt/swap --removable --name " + d.name

	h.mount(d)
	wantTexts(h.t, h.mustRun(command), "removable storage "+d.name+" in /mnt/swap/bcm", "when it is released")
	wantTexts(h.t, h.mustRun(command), "nothing to do")
	h.takeAway(d)
}

// takeAway unmounts a disk when it is released.
func (h *host) takeAway(d *swapDisk) {
	h.t.Helper()
	h.awaitDisk(d, "released")
	h.unmount(d)
	h.awaitDisk(d, "away")
}

// writeRandom gives a file new contents that can't be compressed.
func (h *host) writeRandom(path string, size int) {
	h.t.Helper()
	h.mustRun(fmt.Sprintf("head -c %d /dev/urandom >%s", size, path))
}
