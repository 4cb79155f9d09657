package deploy_test

import (
	"testing"

	"bcm/internal/test/testenv"
)

const recoverFromSwap = " | ./bcm setup --recover --disk /mnt/swap --passphrase-file -"

// Setup keeps fixed and removable disks apart, and a disk that is too small loses nothing.
func TestRemovableDiskOnAnotherMachine(t *testing.T) {
	testenv.Long(t, "it waits for several turns of a disk")

	hosts := newBareHosts(t, "nas", "st-1")
	nas, storage := hosts["nas"], hosts["st-1"]
	near, far := nas.network.newSwapDisk(t, "offsite-1"), nas.network.newSwapDisk(t, "offsite-2")

	nas.mustFail(setUp+" --removable", 2, "this machine has none yet")
	nas.mustFail("./bcm setup --recover --disk /mnt/usb --removable", 2, "leave out --removable")
	nas.mustRun("! ls -d /etc/bcm /var/lib/bcm /mnt/usb/bcm 2>/dev/null | grep .")

	nas.mustRun(setUp)
	nas.mustFail("bcm setup --disk /mnt/usb --removable", 2, "is the place of the fixed storage nas-usb")
	nas.addDisk(near)
	nas.mount(far)
	nas.mustFail("bcm setup --disk /mnt/swap", 2, "is the place of the removable storage offsite-1")
	nas.mustFail("bcm setup --disk /mnt/swap --removable --name offsite-1", 2, "another name")
	nas.mustRun("[ ! -e /mnt/swap/bcm ]")
	nas.unmount(far)

	storage.mount(far)
	line := nas.line("bcm storage add offsite-2 --disk /mnt/swap --removable")
	wantTexts(t, storage.paste(line+" --dry-run"), "node offsite-2 would join")
	storage.mustRun("[ ! -e /etc/bcm ] && [ ! -e /mnt/swap/bcm ]")
	wantTexts(t, storage.paste(line), "bcm-agent@offsite-2", "when it is released")
	wantTexts(t, storage.paste(line), "nothing to do")
	nas.awaitDisk(far, "released")
	nas.awaitCalm(1)

	// Another file leaves room for the reserve, and for a part of the next backup.
	storage.mustRun("fallocate -l $(($(df --output=avail -B1M /mnt/swap | tail -1) - 1024 - 8))M /mnt/swap/other")
	before := storage.packsOn("/mnt/swap")
	storage.unmount(far)
	nas.awaitDisk(far, "away")
	nas.writeRandom("/srv/video", 64*mebibyte)
	nas.mustRun("bcm backup run nas --wait")

	storage.mount(far)
	nas.awaitDisk(far, "released")
	nas.mustFail("bcm alert list", 3, "offsite-2", "the disk is too small")
	wantTexts(t, storage.packsOn("/mnt/swap"), before)

	storage.unmount(far)
	storage.mustRun("systemctl disable --now bcm-agent@offsite-2")
	nas.mustRun("bcm storage remove offsite-2 --yes")
	nas.awaitCalm(1)
}

// After a recovery, both disks of the lost machine take turns again.
func TestRemovableDisksAfterARecovery(t *testing.T) {
	testenv.Long(t, "it waits for repositories to move")

	nas := newBareHosts(t, "nas")["nas"]
	first, second := nas.network.newSwapDisk(t, "offsite-1"), nas.network.newSwapDisk(t, "offsite-2")
	passphrase := shown(t, nas.mustRun(setUp), "Passphrase")
	nas.addDisk(second)
	nas.addDisk(first)
	nas.destroy()

	nas = nas.network.newHost(t, "nas")
	nas.copy(testenv.Program(t, "bcm"), "/root/bcm")
	nas.mount(first)
	wantTexts(t, nas.mustRun("echo "+passphrase+recoverFromSwap), "offsite-1 is now a fixed storage",
		"/etc/bcm/agent-offsite-1.yaml", "Storage nas-usb was on", "The removable disk offsite-2 was on")
	nas.mustRun("bcm node remove nas-usb --force --yes")
	wantPageBack(nas, nas, "nas")

	nas.plugIn("new")
	nas.mustRun("bcm setup --disk /mnt/new")
	nas.mustRun(`printf -- '---\nstorage: {removable: true}\n' >>/etc/bcm/agent-offsite-1.yaml
systemctl restart bcm-agent@offsite-1`)
	nas.takeAway(first)

	nas.mount(second)
	wantTexts(t, nas.mustRun("bcm setup --recover --disk /mnt/swap"), "removable storage offsite-2")
	nas.takeAway(second)

	// Both services start without their disks.
	nas.reboot()
	nas.awaitDisk(first, "away")
	nas.mustFail("bcm task enable nas && bcm backup run nas --wait", 3, "is suspicious")
	nas.mustRun("bcm backup accept nas")
	for _, d := range []*swapDisk{first, second} {
		nas.mount(d)
		nas.takeAway(d)
		nas.wantNewestOn(d)
	}

	wantPageBack(nas, nas, "nas")
	nas.awaitCalm(1)
}

// packsOn lists the data packs of the storage on a disk.
func (h *host) packsOn(mountPoint string) string {
	h.t.Helper()
	return h.mustRun("cd " + mountPoint + "/bcm/blobs && find . -type f -name 'p*' -printf '%f\\n' | sort | grep .")
}

// wantNewestOn checks that the last turn of a disk has copied the newest backup and the state.
func (h *host) wantNewestOn(d *swapDisk) {
	h.t.Helper()
	h.mustRun(`newest=$(bcm backup list --limit 1 -q 2>/dev/null)
bcm storage show ` + d.name + ` --json | jq .removable | tee /dev/stderr |
	jq -e --arg id "$newest" '.newest_backup == $id and .has_state and .error == null'`)
}
