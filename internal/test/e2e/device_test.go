package e2e

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

func TestDiskAsInTheManual(t *testing.T) {
	t.Parallel()
	g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0", "--storages=1", "--backup-managers=1")
	k := newWorkloadKitchen(t, g, "disk", "losetup", "mkfs.ext4")
	if k.shell("losetup --find").Run() != nil {
		t.Skip("SKIPPED: it needs loop devices")
	}

	for name, size := range map[string]string{"guest": "41000K", "new": "50M", "small": "40999K"} {
		k.must("ln -s "+k.newDisk(name+".raw", size)+" "+name, "")
	}

	manual := scriptsOf(t, "disks.md", "Disks")
	typed := strings.NewReplacer("/dev/vg", k.dir, "--node host-1", "--node backup-1", " ID ", " disk ").Replace
	k.exports += `spares() {
			before=$(md5sum <$1); refused bcm restore disk --node backup-1 --disk $PWD/$1 "${@:2}" 3<&-
			[ "$before" = "$(md5sum <$1)" ]
		}
		claiming() { perl -MFcntl -e 'sysopen my $disk, shift, O_EXCL or die $!; exit !!system @ARGV' "$@"; }
	`

	k.steps(
		step{"bcm client add host-1\n" + typed(manual[0]) + "back_up warning", "nothing but zeros"},
		step{"mkdir files; head -c 25M /dev/urandom >files/f; mkfs.ext4 -q -d files guest; back_up succeeded", ""},
		step{"back_up warning 3>>guest", "it is open in"},
		step{"refused claiming guest bcm backup run disk --wait; bcm backup show disk", "a consistent copy of"},
		step{"back_up succeeded; spares small --yes", "is too small"},
		step{"spares new --yes 3<new", "is in use"},
		step{"spares new --yes 3<new.raw", "is in use"},
		step{"back_up warning 3>>guest.raw; back_up succeeded", "it is open in"},
		step{"refused claiming new bcm restore disk --node backup-1 --yes --disk $PWD/new", "is in use"},
		step{"spares new", "--yes"},
		step{"spares new --yes --overwrite never", "leave out"},
		step{`id=$(bcm backup run -q --wait --client host-1 --shell 'seq 999' --file a.qcow2)
			refused bcm restore $id --path /a.qcow2 --node backup-1 --disk $PWD/new --yes`, "not a raw image"},
		step{"spares files/f --yes", "is not a block device"},
		step{"head -c 50M /dev/urandom | tee noise >new\n" + typed(manual[1]), ""},
		step{"cmp -n 41000K guest new; cmp -i 41000K noise new; restore; cmp guest out/disk.raw", ""},
		step{"mkfs.ext4 -qF -d files guest; back_up warning", "it may be of other data"},
		step{"pack=$(find " + string(k.diskOf("storage-1")) + ` -type f -name 'p*' -size +1M | xargs ls -S | head -1)
			dd if=noise of=$pack bs=1M count=2 seek=9 conv=notrunc
			spares new --yes`, "the newest backup is suspicious"},
		step{"bcm backup accept disk; spares new --yes", "nothing was written"},
		step{"head -c 41000K /dev/zero >guest; back_up warning", "has only 0 bytes"},
		step{"refused bcm backup run --client host-1 --disk $PWD/guest --taken 2020-01-01T00:00:00Z",
			"can be imported"},
	)
}

// QEMU opens the disk of a guest without claiming it.
func TestRestoreSparesADiskWhoseUserItCannotSee(t *testing.T) {
	t.Parallel()
	g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0", "--storages=1", "--backup-managers=1")
	k := newWorkloadKitchen(t, g, "disk", "losetup")
	if k.shell("losetup --find").Run() != nil {
		t.Skip("SKIPPED: it needs loop devices")
	}

	join := g.token(1, "backup-manager") + "," + strings.TrimPrefix(g.file.Managers[0].URL, "https://")
	agent := exec.Command("setpriv", "--bounding-set", "-sys_ptrace", g.bin, "agent", "--name", "limited",
		"--data-dir", k.dir+"/agent", "--roles", "backup-manager", "--join", join, "--listen-metrics", g.host+":0")
	g.monitor.start(t, "limited", agent)
	g.statusOf("limited", "online")

	join = g.token(1, "backup-manager") + "," + strings.TrimPrefix(g.file.Managers[0].URL, "https://")
	agent = exec.Command("unshare", "--pid", "--fork", "--kill-child", "--mount-proc", g.bin, "agent",
		"--name", "boxed", "--data-dir", k.dir+"/boxed", "--roles", "backup-manager", "--join", join,
		"--listen-metrics", g.host+":0")
	defer g.monitor.start(t, "boxed", agent).stop(syscall.SIGKILL) // unshare ignores other signals
	g.statusOf("boxed", "online")

	k.exports += "guest=" + k.newDisk("guest.raw", "1M") + `
		spares() {
			refused bcm restore disk --node $1 --disk $guest --yes 3<&-; cmp -n 1M /dev/zero $guest
		}
	`
	k.steps(
		step{`bcm client add host-1; bcm task add disk --client host-1 --shell 'seq 999' --file disk.raw
			back_up succeeded; spares limited 3<>$guest`, "can't see whether"},
		step{"spares boxed 3<>$guest", "outside of the agent's container has it open"},
		step{"spares backup-1 3<>$guest", "it is open in"},
	)

	for _, lock := range []func(fd uintptr) error{lockLikeQEMU, lockWholeFile} {
		// Like a program outside of a container, this lock has no visible process: only a mapping keeps it.
		disk, err := os.OpenFile(k.must("echo $guest", ""), os.O_RDWR, 0)
		check(t, err)
		check(t, lock(disk.Fd()))
		mapping, err := unix.Mmap(int(disk.Fd()), 0, 4096, unix.PROT_READ, unix.MAP_SHARED)
		check(t, errors.Join(err, disk.Close()))

		k.must("spares backup-1", "a program has locked it")
		check(t, unix.Munmap(mapping))
	}

	k.must("bcm restore disk --node boxed --disk $guest --yes --dry-run", "")
	k.must("bcm restore disk --node backup-1 --disk $guest --yes; head -3 $guest", "1\n2\n3")
}

func lockLikeQEMU(fd uintptr) error {
	return unix.FcntlFlock(fd, unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_RDLCK, Start: 101, Len: 1})
}

func lockWholeFile(fd uintptr) error { return unix.Flock(int(fd), unix.LOCK_EX) }

func TestRestoreNeedsTheSameSectors(t *testing.T) {
	t.Parallel()
	g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0", "--storages=1", "--backup-managers=1")
	k := newWorkloadKitchen(t, g, "disk", "losetup", "sfdisk")
	if k.shell("losetup --find").Run() != nil {
		t.Skip("SKIPPED: it needs loop devices")
	}

	for name, sector := range map[string]string{"guest": "4096", "same": "4096", "other": "512"} {
		device := k.newDisk(name+".raw", "4M")
		k.must("ln -s "+device+" "+name+"; losetup --sector-size "+sector+" "+device, "")
	}

	k.must("bcm client add host-1; bcm task add disk --client host-1 --disk $PWD/guest", "")
	for _, label := range []string{"gpt", "dos"} {
		k.must("echo , | sfdisk --wipe always --label "+label+` guest; back_up '(succeeded|warning)'
			refused bcm restore $id --node backup-1 --disk $PWD/other --yes; cmp -n 4M /dev/zero other
			bcm restore $id --node backup-1 --disk $PWD/same --yes; cmp guest same`, "need sectors of 4096 bytes")
	}
}

func TestRestoreNeedsSectorsThatTheFileSystemCanUse(t *testing.T) {
	t.Parallel()
	g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0", "--storages=1", "--backup-managers=1")
	k := newWorkloadKitchen(t, g, "disk", "losetup", "mkfs.ext4", "mkfs.xfs", "mkfs.btrfs")
	if k.shell("losetup --find").Run() != nil {
		t.Skip("SKIPPED: it needs loop devices")
	}

	k.must("ln -s "+k.newDisk("guest.raw", "300M")+" guest; ln -s "+k.newDisk("new.raw", "300M")+" new", "")
	k.must("losetup --sector-size 4096 $PWD/new; bcm client add host-1", "")
	k.exports += `tries() {
			"$@" guest; bcm restore $(bcm backup run -q --wait --client host-1 --disk $PWD/guest) \
				--node backup-1 --disk $PWD/new --yes --dry-run 2>&1 && echo fits || true
		}
	`

	k.steps(
		step{"tries mkfs.xfs -qf", "at most 512 bytes"},
		step{"tries mkfs.xfs -qf -s size=4096", "fits"},
		step{"tries mkfs.ext4 -qF -b 1024", "at most 1024 bytes"},
		step{"tries mkfs.ext4 -qF -b 4096", "fits"},
		step{"tries mkfs.btrfs -qf", "fits"},
		step{"tries shred -n 1 -s 1M", "at most 512 bytes"},
	)
}
