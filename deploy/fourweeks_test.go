package deploy_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/internal/test/testenv"
)

const (
	day = 24 * time.Hour

	archiveBytes = 24 * mebibyte // never change
	videoBytes   = 8 * mebibyte  // are only in one backup
	workBytes    = mebibyte      // change before each turn

	// maxTurnBytes allows for two changes, the state, and the file system's journal. Turns write 5 to 9 MiB.
	maxTurnBytes = archiveBytes / 2
)

// office is a server and a client whose clocks can be set forward.
type office struct {
	t          *testing.T
	nas, web   *host
	password   string
	passphrase string
	ahead      time.Duration
	packs      map[*swapDisk]string // after the last turn of each disk
}

// Two disks take turns twice a week. One of them is then pulled too early, and is all that is left after a fire.
func TestRemovableDisksForFourWeeks(t *testing.T) {
	testenv.Long(t, "it builds a program with shifted clocks, and restarts the grid for each turn")

	o := newOffice(t)
	nas := o.nas
	disks := []*swapDisk{nas.network.newSwapDisk(t, "offsite-1"), nas.network.newSwapDisk(t, "offsite-2")}

	video, videoPacks := o.backUpVideo()
	for _, d := range disks {
		nas.addDisk(d)
	}
	wantTexts(t, nas.mustRun("bcm storage list"), "REMOVABLE", "UPDATED", "NEWEST BACKUP", "offsite-1", "offsite-2")
	nas.mustRun("bcm backup remove --yes " + video + " && bcm backup empty-bin --yes")

	for turn := range 8 {
		o.pass(7 * day / 2)
		if turn%2 == 0 {
			// A storage doesn't count the time in which it was stopped, so its deleted data would never expire.
			nas.mustRun("timeout 300 bcm storage space nas-usb --free --give-up /mnt/usb/bcm --yes")
		}

		d := disks[turn%2]
		nas.awaitCalm(2)
		o.takeTurn(d)

		// A disk's first turn after the prune moves the packs to its trash, and the next one destroys them.
		isOnDisk := func(pack string) bool { return strings.Contains(o.packs[d], pack) }
		if got, want := slices.ContainsFunc(videoPacks, isOnDisk), turn < 2; got != want {
			t.Errorf("turn %d: the disk has pruned packs: got %v, want %v", turn, got, want)
		}
	}

	o.forgetTheDisks(disks[0])
	work := o.web.mustRun("sha256sum /srv/work")
	o.pullDuringTurn(disks[0])
	o.recoverFrom(disks[0])

	o.web.mustRun("rm /srv/work /srv/archive /srv/late")
	o.nas.await("bcm restore web-1 /srv --origin")
	o.web.mustRun("sha256sum --check /root/archive.sum && [ ! -e /srv/late ]")
	wantTexts(t, o.web.mustRun("sha256sum /srv/work"), work)

	o.web.mustRun("echo after the fire >/srv/new")
	o.nas.mustRun("timeout 180 bcm backup run web-1 --wait")
	o.web.mustRun("rm /srv/new")
	o.nas.mustRun("timeout 90 bcm restore web-1 /srv/new --origin")
	o.web.mustRun("grep 'after the fire' /srv/new")
}

func newOffice(t *testing.T) *office {
	t.Helper()
	hosts := newBareHosts(t, "nas", "web-1")
	o := &office{
		t:     t,
		nas:   hosts["nas"],
		web:   hosts["web-1"],
		packs: map[*swapDisk]string{},
	}

	o.nas.copy(testenv.SimulationProgram(t, "bcm"), "/root/bcm")
	out := o.nas.mustRun(setUp)
	o.password, o.passphrase = shown(t, out, "Login"), shown(t, out, "Passphrase")
	o.web.paste(o.nas.line("bcm client enroll web-1 --path /srv"))

	// A scheduled backup would start at any moment after a leap of the clocks, also during a turn.
	o.nas.mustRun(`for task in nas web-1; do bcm task update $task --schedule "" --max-age 8d --yes; done`)

	o.web.writeRandom("/srv/archive", archiveBytes)
	o.web.mustRun("sha256sum /srv/archive >/root/archive.sum")
	o.nas.mustRun("bcm backup run web-1 --wait")

	return o
}

// backUpVideo returns the only backup of a large file, and its packs.
func (o *office) backUpVideo() (backup string, packs []string) {
	o.t.Helper()
	before := o.nas.packsOn("/mnt/usb")
	o.web.writeRandom("/srv/video", videoBytes)
	o.nas.mustRun("bcm backup run web-1 --wait")
	backup = strings.TrimSpace(o.nas.mustRun("bcm backup list --client web-1 --limit 1 -q 2>/dev/null"))

	packs = slices.DeleteFunc(strings.Fields(o.nas.packsOn("/mnt/usb")), func(pack string) bool {
		return strings.Contains(before, pack)
	})
	o.web.mustRun("rm /srv/video")
	o.nas.mustRun("bcm backup run web-1 --wait")

	return backup, packs
}

// setClock shifts the clock of all commands on a host, and of the services that start from now on.
func (o *office) setClock(h *host) {
	o.t.Helper()
	h.env = []string{"BCM_SHIFTED_CLOCK=" + o.ahead.String()}
	h.mustRun("systemctl set-environment " + h.env[0])
}

// pass lets time pass while the services are stopped, and then backs up both machines.
func (o *office) pass(length time.Duration) {
	o.t.Helper()
	o.ahead += length
	for _, h := range []*host{o.web, o.nas} {
		h.mustRun("systemctl stop 'bcm-*'")
		o.setClock(h)
	}

	o.nas.mustRun("systemctl start bcm-manager && systemctl start bcm-agent && systemctl start --all 'bcm-agent@*'")
	o.web.mustRun("systemctl start bcm-agent")
	o.nas.await("echo " + o.password + " | bcm login admin --password-file - && bcm operator clock confirm")
	o.nas.awaitOnline(7)

	o.web.writeRandom("/srv/work", workBytes)
	o.nas.mustRun("timeout 180 bcm backup run nas --wait && timeout 180 bcm backup run web-1 --wait")
}

// takeTurn mounts a disk until it is released. The turn must copy only what is new, and leave no alert.
func (o *office) takeTurn(d *swapDisk) {
	o.t.Helper()
	before := d.bytesWritten()
	o.nas.mustRun("touch /run/began")
	o.nas.mount(d)
	o.nas.awaitDisk(d, "released")
	o.nas.wantNewestOn(d)

	fetched := o.nas.mustRun("find /mnt/swap/bcm/blobs -type f -name 'p*' -cnewer /run/began -printf '%f ' | grep .")
	for pack := range strings.FieldsSeq(fetched) {
		if strings.Contains(o.packs[d], pack) {
			o.t.Errorf("%s has got the pack %s again", d.name, pack)
		}
	}

	o.packs[d] = o.nas.mustRun("find /mnt/swap/bcm -type f -name 'p*' -printf '%f '")
	o.nas.takeAway(d)
	o.nas.mustRun("bcm alert list")

	written := d.bytesWritten() - before
	o.t.Logf("after %v, a turn has written %d bytes to %s", o.ahead, written, d.name)
	if written < workBytes || written > maxTurnBytes {
		o.t.Errorf("got %d written bytes, want %d to %d", written, workBytes, maxTurnBytes)
	}
}

// forgetTheDisks lets eleven days pass before a disk gets its next turn.
func (o *office) forgetTheDisks(next *swapDisk) {
	o.t.Helper()
	o.pass(9 * day)
	o.nas.awaitCalm(2)

	o.pass(2 * day)
	o.nas.await(`bcm alert list || true
[ "$(bcm alert list | awk 'NR > 1 && $1 != "notice" { print $2 }')" = removable_overdue ]`)
	o.takeTurn(next)
}

// pullDuringTurn pulls a disk when it has a part of a new backup.
func (o *office) pullDuringTurn(d *swapDisk) {
	o.t.Helper()
	o.nas.mustRun(`printf -- '---\nstorage: {copy_rate: 500000}\n' >>/etc/bcm/agent-` + d.name + `.yaml
systemctl restart bcm-agent@` + d.name)
	o.web.writeRandom("/srv/late", archiveBytes)
	o.nas.mustRun("touch /run/began && bcm backup run web-1 --wait")

	o.nas.mount(d)
	o.nas.await("[ $(find /mnt/swap/bcm/blobs -type f -name 'p*' -cnewer /run/began | wc -l) -ge 5 ]")
	o.nas.awaitDisk(d, "updating")
	o.nas.pull()
	o.nas.await("umount /mnt/swap")
	o.nas.awaitDisk(d, "away")
	o.nas.awaitCalm(2)
}

// recoverFrom destroys the server with its fixed disk, and recovers the grid on a new machine that gets only one disk.
func (o *office) recoverFrom(d *swapDisk) {
	o.t.Helper()
	o.nas.destroy()

	o.nas = o.nas.network.newHost(o.t, "nas")
	o.nas.mustRun("rm -r /run/disks/usb /run/disks/offsite-2.img")
	o.setClock(o.nas)
	o.nas.copy(testenv.SimulationProgram(o.t, "bcm"), "/root/bcm")
	o.nas.mount(d)
	wantTexts(o.t, o.nas.mustRun("echo "+o.passphrase+recoverFromSwap), "The backups are back")
}
