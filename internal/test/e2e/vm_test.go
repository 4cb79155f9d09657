package e2e

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/workloads"
)

// virtualHost has libvirt, and an agent of the same ordinary user.
type virtualHost struct {
	*kitchen
	agent *process
	join  string
}

// newVirtualHost runs a script before it starts libvirt.
func newVirtualHost(t *testing.T, g *testGrid, prepare string) *virtualHost {
	h := &virtualHost{kitchen: newWorkloadKitchen(t, g, "guest", "libvirtd", "virsh", "qemu-system-x86_64", "qemu-img")}
	h.exports += `node=host-1
		is_equal() { restore; qemu-img compare -U $task.qcow2 out/vda.raw; }
		crash() { kill -9 $(cat home/libvirt/qemu/run/$task.pid); await "virsh domstate $task | grep off"; }
		has_job() { virsh list --name | xargs -rn1 virsh domjobinfo | grep -x 'Operation: *Backup *'; }
		paused_backup() { virsh start --paused $task; back_up warning "$@"; virsh destroy --graceful $task; }
		is_at_risk() { # the other machines are tasks of the same client
			{ bcm protection list --search $task --json || true; } |
				jq -e --arg t $task '.[] | select(.tasks[] | .task == $t and .status == "at_risk")' >/dev/null &&
				{ bcm alert list --json || true; }
		}
		has_no_bitmap() { for image; do qemu-img info $image | refused grep bcm-; done; }
		slow_backup() { bcm task update $task --limit 1KiB; bcm backup run $task; await has_job; }
	`

	t.Cleanup(func() { _ = h.shell("umount --lazy tmp").Run() })
	h.must(prepare+`
		start_libvirt; cp $(which bcm) .; mkdir tmp; mount -t tmpfs -o size=200M none tmp; bcm client add host-1`, "")
	h.join = g.token(1, "backup-manager") + "," + strings.TrimPrefix(g.file.Managers[0].URL, "https://")
	h.startAgent()

	return h
}

func (h *virtualHost) startAgent() {
	cmd := exec.Command("setpriv", "--reuid", "nobody", "--regid", "nogroup", "--clear-groups", h.dir+"/bcm", "agent",
		"--name", "host-1", "--data-dir", h.dir+"/agent", "--roles", "backup-manager", "--join", h.join,
		"--listen-metrics", h.host+":0")
	cmd.Env = []string{
		"LIBVIRT_DEFAULT_URI=" + workloads.LibvirtURI(h.dir), "TMPDIR=" + h.dir + "/tmp",
		"XDG_CACHE_HOME=" + h.dir + "/home",
	}

	h.agent = h.monitor.start(h.t, "host-1", cmd)
	h.statusOf("host-1", "online")
}

// newMachine returns a kitchen with a stopped machine without a system. Its first backup has left a bitmap.
func (h *virtualHost) newMachine(t *testing.T, name string) *kitchen {
	k := *h.kitchen
	k.testGrid, k.exports = h.within(t), h.exports+"task="+name+"\n"
	t.Cleanup(func() { _ = k.shell("virsh destroy $task").Run() })

	k.must(`head -c 60M /dev/urandom >$task.base; qemu-img create -qf qcow2 -F raw -b $task.base $task.qcow2 300001K
		define_machine $task $task.qcow2; bcm client add $task
		bcm task add $task --client $task --node host-1 --vm $task --track-changes; paused_backup`, "read 60")

	return &k
}

const readsAll, readsLittle = "vda: read 6", "vda: read 2."

var machinePitfalls = map[string][]step{
	"stopped": { // it may be running on another host, so no byte of its image may change
		{`qemu-io -c 'write 70M 1' $task.qcow2; image() { md5sum $task.qcow2; stat -c %y $task.qcow2; }
			before=$(image); back_up succeeded; [ "$before" = "$(image)" ]; is_equal`, "was off"},
		{"bcm restore $task --node $node --target $PWD/out", ""}, // as after an interruption
		{"ls -A tmp | refused grep bcm-vm; virsh list --all | refused grep bcm-; virsh domstate $task", "shut off"},
		{"chmod 444 $task.qcow2; back_up succeeded; chmod 666 $task.qcow2", readsAll},
		{"paused_backup; is_equal", readsAll},
		{"qemu-io -c 'write 71M 1' $task.qcow2; paused_backup; is_equal", readsLittle},
		{"paused_backup --level full; virsh checkpoint-list --name $task | grep -c . | grep -x 2", readsAll},
		{"virsh start $task; back_up warning", "qemu-guest-agent"},
		{"virsh managedsave $task; back_up warning; virsh start $task; virsh domstate --reason $task | grep restored",
			"saved with its memory"},
		{"bcm task update $task --track-changes=false; back_up warning; virsh checkpoint-list $task | refused grep bcm",
			""},
	},
	"other-buses": {
		{`for disk in hda sda; do head -c 1M /dev/urandom >$disk.raw; chmod 666 $disk.raw; done
			virsh attach-disk --config $task $PWD/hda.raw hda --targetbus ide
			virsh attach-disk --config $task $PWD/sda.raw sda --targetbus sata --serial x --cache none
			virsh attach-disk --config $task $PWD/gone.iso hdc --type cdrom
			back_up succeeded; is_equal; cmp hda.raw out/hda.raw; cmp sda.raw out/sda.raw`, ""},
	},
	"migrated": {
		{`mkdir -m 777 far; FAR="qemu+unix:///session?socket=$PWD/far/home/libvirt/libvirt-sock"
			far() (cd far; export LIBVIRT_DEFAULT_URI=$FAR; "$@"); far start_libvirt; trap 'far stop_all' EXIT
			bcm task update $task --track-changes=false; virsh start $task; back_up warning
			mkdir -m 777 moved; cp -a $task.* moved
			virsh dumpxml --migratable $task | sed "s|/$task.qcow2|/moved&|" >xml
			virsh migrate --live --unsafe --xml xml $task $FAR unix://$PWD/far/migration
			restart_libvirt; back_up succeeded; is_at_risk`, "was running and is off now"},
		{"back_up succeeded; is_at_risk; bcm backup show $task", "which was off"},
		{"bcm backup accept $task; back_up succeeded; await '! is_at_risk'", ""},
		{"paused_backup; back_up succeeded; is_at_risk", "was running and is off now"},
	},
	"restored-disk": { // libvirt can't delete a checkpoint that one image lacks
		{`qemu-img create -qf qcow2 $task-b.qcow2 1M; chmod 666 $task-b.qcow2
			virsh attach-disk --config --subdriver qcow2 $task $PWD/$task-b.qcow2 vdb
			paused_backup; restore; qemu-img convert -O qcow2 out/vdb.raw $task-b.qcow2
			paused_backup; paused_backup`, ""},
		{"bcm task update $task --track-changes=false; back_up warning", "keep the task's bitmaps"},
		{"paused_backup; back_up succeeded; has_no_bitmap $task.qcow2 $task-b.qcow2", ""},
		{"virsh snapshot-create-as $task one; virsh snapshot-revert $task one; qemu-img resize $task.qcow2 400M", ""},
	},
	"transient": {
		{`virsh dumpxml $task >$task.xml; virsh undefine --checkpoints-metadata $task
			for _ in 1 2 3; do virsh create --paused $task.xml; back_up warning; virsh destroy --graceful $task; done
			echo "bitmaps: $(qemu-img info $task.qcow2 | grep -c bcm-)"`, "bitmaps: 1"},
		{`bcm task update $task --track-changes=false; virsh create --paused $task.xml; back_up warning
			virsh destroy --graceful $task; has_no_bitmap $task.qcow2`, ""},
		{`head -c 200M /dev/urandom >$task.base; virsh create --paused $task.xml; slow_backup; virsh destroy $task
			bcm backup cancel $task || true; await '! ls -d tmp/bcm-vm*'`, ""},
	},
	"no-guest-agent": {
		{"virsh start $task; back_up warning; await '! is_at_risk'; refused ls -d tmp/bcm-vm*", "qemu-guest-agent"},
	},
	"image-in-use": {
		{`restore; echo other | dd of=out/vda.raw conv=notrunc; socket=$PWD/$task.nbd
			qemu-nbd --fork --pid-file $task.pid -f raw -k $socket out/vda.raw; trap "kill $(cat $task.pid)" EXIT
			refused bcm restore $task --node $node --target $PWD/out --overwrite always`,
			"QEMU has the existing image"},
	},
	"backing-file": {{"echo new | dd of=$task.base conv=notrunc; paused_backup; is_equal", readsAll}},
	"older-image": {
		{"cp $task.qcow2 older; qemu-io -c 'write 0 1M' $task.qcow2; paused_backup; cat older >$task.qcow2", ""},
		{"paused_backup; is_equal", readsAll},
		{"paused_backup; is_equal", readsLittle},
	},
	"shrunk-and-grown": {
		{"qemu-img resize --shrink $task.qcow2 50M; qemu-img resize $task.qcow2 300001K; paused_backup; is_equal", ""},
	},
	"disabled-bitmap": { // the change lies in the part that the fourth backup compares
		{`bitmap=$(virsh checkpoint-list --name $task); qemu-img bitmap --disable $task.qcow2 $bitmap
			qemu-io -c 'write 4M 1' $task.qcow2; qemu-img bitmap --enable $task.qcow2 $bitmap
			paused_backup; paused_backup; paused_backup; is_equal`, "changes that were not tracked"},
		{"echo marked $(bcm backup list --task $task --condition suspicious -q | wc -l)", "marked 2"},
	},
	"more-disks": {
		{`head -c 1000K /dev/urandom | tee shared.raw >added.raw; chmod 666 *.raw
			virsh attach-disk --config $task $PWD/added.raw vdb
			paused_backup; is_equal; cmp added.raw out/vdb.raw`,
			readsLittle},
		{"virsh attach-disk --config $task $PWD/shared.raw vdc --mode shareable; back_up warning", "inside the guest"},
		{"virsh detach-disk --config $task vdb; back_up warning", "no longer has vdb"},
		{"refused bcm backup restore $(bcm backup list --task $task -q | head -n 1) --node $node --target $PWD/out",
			"--overwrite always"},
		{"virsh start --paused $task; virsh attach-disk --config $task $PWD/added.raw vdd; back_up warning",
			"only from the machine's next start"},
	},
	"console-password": {
		{`EDITOR="sed -i 's|</devices>|<graphics type=\"vnc\" socket=\"$PWD/vnc\" passwd=\"hush\"/>&|'" virsh edit $task
			back_up succeeded; restore; cat out/domain.xml`, "passwd='hush'"},
	},
	"lost-pack": {
		{"rm $(ls -S $storage/$(bcm storage repository show $task --json | jq -r .id)/*/p* | head -1)", ""},
		{"back_up warning; is_equal", ""},
	},
	"foreign-job": {
		{`virsh start --paused $task; virsh backup-begin $task <(echo "<domainbackup mode='pull'>
			<server transport='unix' socket='$PWD/other'/></domainbackup>")
			back_up failed; has_job`, "has another job"},
	},
	"full-scratch": {
		{`virsh start $task; head -c 200M /dev/urandom >noise; guest_io $task "write -s $PWD/noise 0 200M"; slow_backup
			for at in {0..199}; do guest_io $task "write -P 7 ${at}M 1M"; done
			await '! has_job'; bcm backup cancel $task || true
			qemu-io -rU -c 'read -P 7 0 200M' $task.qcow2; virsh domstate $task`, "running"},
	},
	"started": {
		{`head -c 200M /dev/urandom >$task.base; slow_backup; refused virsh start $task; bcm backup cancel $task
			await "virsh start $task"; await '! ls -d tmp/bcm-vm*'; virsh domstate $task`, "running"},
	},
}

func TestVirtualMachines(t *testing.T) { testMachines(t, "") }

func TestVirtualMachinesInGerman(t *testing.T) {
	if _, err := os.Stat("/usr/share/locale/de/LC_MESSAGES/libvirt.mo"); err != nil {
		t.Skip("SKIPPED: libvirt has no German texts here")
	}

	testMachines(t, "mkdir locales; localedef -i de_DE -f UTF-8 locales/de_DE.UTF-8")
}

func testMachines(t *testing.T, prepare string) {
	testenv.Long(t, "starts QEMU a hundred times")
	g := newTestGrid(t, "--demo=false", "--managers=1", "--sesam=0", "--storages=1", "--backup-managers=1")
	h := newVirtualHost(t, g, prepare)
	if prepare != "" {
		h.must("refused virsh domstate nothing; refused virsh net-start nothing", "Netzwerk")
	}

	h.exports += "storage=" + g.dir + "/storage-1/storage/blobs\n"

	for name, steps := range machinePitfalls {
		t.Run(name, func(t *testing.T) { h.newMachine(t, name).steps(steps...) })
	}

	t.Run("random", func(t *testing.T) { changeAtRandom(h.newMachine(t, "random")) })
	t.Run("killed", func(t *testing.T) {
		k := h.newMachine(t, "killed")
		k.must("head -c 200M /dev/urandom >$task.base; slow_backup", "")
		h.agent.stop(syscall.SIGKILL)
		k.must(`await '! virsh list | grep bcm-'; bcm task update $task --limit 1GiB`, "")
		h.startAgent()
		k.must(`await "bcm backup show $task | grep ^Status.*succeeded"; is_equal`, "")
	})
}

func changeAtRandom(k *kitchen) {
	random, size := rand.New(rand.NewPCG(70, 1)), 300001<<10
	k.must("virsh start --paused $task", "")

	for round := range 30 {
		var script string
		for range random.IntN(8) {
			kind := []string{fmt.Sprint("write -P ", round), "write -P 255", "write -z", "discard"}[random.IntN(4)]
			length := 512 << random.IntN(13)
			script += fmt.Sprintf("guest_io $task '%s %d %d'\n",
				kind, random.IntN((size-length)>>random.IntN(3))&^511, length)
		}

		switch random.IntN(8) {
		case 0:
			script += "crash; virsh start --paused $task\n"
		case 1:
			script += "virsh destroy --graceful $task; virsh start --paused $task\n"
		case 2:
			size += (random.IntN(9000) - 3000) << 10
			script += fmt.Sprintf("virsh blockresize $task vda %dB\n", size)
		}

		k.must(script+"back_up warning | refused grep 'not tracked'; is_equal", "identical")
	}
}

// guestSystem replaces the start of Debian. Its second file never has a number that the first lacks.
const guestSystem = `#!/bin/sh
mount -o remount,rw /; modprobe virtio_console; until [ -e /dev/vport*p1 ]; do sleep 0.1; done
[ $(tail -1 /first) -ge $(tail -1 /second) -a $(wc -l </first) -gt 1 ] && touch /run/consistent
qemu-ga -d -p /dev/vport*p1 -F/freeze-hook
for n in $(seq $(tail -1 /first) 99999); do echo $n >>/first; head -c 64K /dev/urandom >/noise; echo $n >>/second; done
`

func TestWritingGuestAsInTheManual(t *testing.T) {
	testenv.Long(t, "installs Debian, and boots it three times in an emulator")
	needPrograms(t, "mmdebstrap", "sfdisk")
	g, startChecker := newCheckingGrid(t, t.TempDir())
	startChecker()

	h := newVirtualHost(t, g, "")
	here, err := filepath.Abs(".")
	check(t, err)

	h.must("d="+h.newDisk("disk.raw", "900M")+" here="+here+" uuid="+rootUUID+" system='"+guestSystem+`'
		echo , | sfdisk $d; partx --update $d; mkfs.ext4 -q -U $uuid ${d}p1
		mkdir root; mount ${d}p1 root; trap 'umount -R root' EXIT
		bash $here/testdata/debian.sh $here/../../../.stamps/debian.tar root $uuid
		echo "$system" >root/start
		printf '#!/bin/sh\n[ $1 = thaw ] || exec sleep 2\n! rm /run/fail\n' >root/freeze-hook
		chmod +x root/{start,freeze-hook}; echo 1 | tee root/{first,second}
		sed -i 's|quiet|& init=/start|' root/boot/grub/*.cfg
		for dir in dev proc sys; do mount --bind /$dir root/$dir; done; chroot root grub-install $d`, "")

	manual := scriptsOf(t, "disks.md", "Virtual machines")
	typed := strings.NewReplacer("/var/lib/libvirt/images", h.dir, "/srv", h.dir).Replace
	h.exports += `
		is_thawed() { virsh qemu-agent-command guest '{"execute": "guest-fsfreeze-status"}' | grep thawed; }
	`
	h.must(`qemu-img convert -O qcow2 disk.raw guest.qcow2; MORE_DEVICES="<channel type='unix'>
		<source mode='bind' path='$PWD/ga'/><target type='virtio' name='org.qemu.guest_agent.0'/></channel>" \
		define_machine guest guest.qcow2; virsh start guest; await is_thawed`+"\n"+manual[0]+
		"back_up succeeded; is_thawed; back_up succeeded", "")

	// The hook delays the freeze, so the agent dies before it. Without the watchdog, its next start must thaw.
	for _, withWatchdog := range []bool{true, false} {
		run := g.backup("guest")
		h.must(`await "virsh dumpxml guest | grep frozen=.true"`, "")
		if !withWatchdog {
			h.must(fmt.Sprintf("kill -9 $(cat /proc/%d/task/*/children)", h.agent.cmd.Process.Pid), "")
		}

		h.agent.stop(syscall.SIGKILL)
		h.must(fmt.Sprintf("if %t; then await is_thawed; else refused is_thawed; fi; bcm backup cancel guest",
			withWatchdog), "")
		h.startAgent()
		h.must("await is_thawed", "")
		g.waitFor(run, "cancelled")
	}

	// The hook fails in the first thaw, as Windows does when it has given a freeze up.
	h.must(`virsh qemu-agent-command guest '{"execute": "guest-exec", "arguments": {"path": "/bin/touch",
		"arg": ["/run/fail"]}}'; await 'back_up warning | grep "its thaw has failed"'; is_thawed`, "")

	h.must("back_up succeeded; virsh destroy guest", "")
	g.drillWith("guest", "check-qemu vda.raw 'test -e /run/consistent'")
	h.must(typed(manual[1])+"await is_thawed; back_up succeeded", "everything was read")
}
