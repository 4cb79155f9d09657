package deploy_test

import (
	"context"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// boot prepares the file system of a host, and starts systemd there. Of the services of this machine, only those of
// systemd itself run. A cgroup of its own keeps the host apart from others.
const boot = `
for tree in /sys/fs/cgroup /sys/fs/cgroup/systemd /sys/fs/cgroup/unified; do
	[ ! -e "$tree/cgroup.procs" ] || { mkdir "$tree/$2"; echo $$ >"$tree/$2/cgroup.procs"; }
done
mount --make-rprivate /
mount -t tmpfs -o mode=755 tmpfs "$1"
mkdir "$1/upper" "$1/work" "$1/root"
mount -t overlay -o "lowerdir=/,upperdir=$1/upper,workdir=$1/work" overlay "$1/root"
cd "$1/root"
echo "$3" >etc/hosts
echo "$4" >etc/hostname
: >etc/fstab
rm -f etc/machine-id && systemd-id128 new >etc/machine-id
rm -rf etc/systemd/system var/log/journal var/lib/man-db/auto-update
mkdir -p etc/systemd/system/bcm-manager.service.d
printf '[Service]\nEnvironment=BCM_NOTIFICATIONS_DELAY=1s BCM_NOTIFICATIONS_CHECK_EVERY=1s\n' \
	>etc/systemd/system/bcm-manager.service.d/test.conf
ln -s /lib/systemd/system/multi-user.target etc/systemd/system/default.target
while systemd-nspawn --quiet --directory="$1/root" --boot --machine="$2" --network-namespace-path="/run/netns/$2" \
	--notify-ready=yes --register=no --keep-unit --resolv-conf=off --timezone=off --link-journal=no --console=pipe \
	--bind="$5:/run/disks"
	[ $? -eq 133 ] # a reboot
do :; done`

// newHost starts a host in its network namespace. It skips the test if this machine doesn't allow it.
func (n network) newHost(t *testing.T, name string) *host {
	t.Helper()
	machine := n.prefix + name
	socket := filepath.Join(t.TempDir(), "notify")
	notes, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: socket, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}

	ctx, stop := context.WithCancel(t.Context())
	container := exec.CommandContext(ctx, "unshare", "--mount", "sh", "-ec", boot, "sh", t.TempDir(),
		machine, n.addresses, name, n.disks)
	container.Env = append(os.Environ(), "NOTIFY_SOCKET="+socket)
	container.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	container.Cancel = func() error { return syscall.Kill(-container.Process.Pid, syscall.SIGTERM) }
	container.WaitDelay = 30 * time.Second
	var problems strings.Builder

	container.Stdout, container.Stderr = &problems, &problems
	if err := container.Start(); err != nil {
		t.Fatal(err)
	}

	ended := make(chan struct{})
	go func() {
		_ = container.Wait()
		notes.Close()
		close(ended)
	}()

	h := &host{
		t:       t,
		name:    name,
		network: n,
		boots:   watchBoots(notes),
	}
	h.stop = sync.OnceFunc(func() {
		stop()
		<-ended
		removeCgroups(machine)
	})
	t.Cleanup(h.stop)

	if err := h.booted(); err != nil {
		stop()
		<-ended
		t.Skipf("SKIPPED: systemd does not start in a container here: %v: %s", err, problems.String())
	}

	return h
}

// removeCgroups tries for some seconds, because the last processes of a host may still be ending.
func removeCgroups(name string) {
	const script = `for i in $(seq 50); do
	find /sys/fs/cgroup -depth -type d \( -name "$1" -o -path "*/$1/*" \) -exec rmdir {} + && exit
	sleep 0.2
done`
	_ = exec.Command("sh", "-c", script, "sh", name).Run()
}

var leader = regexp.MustCompile(`X_NSPAWN_LEADER_PID=(\d+)`)

// watchBoots reads the notifications of systemd-nspawn until the socket is closed. It must go on
// between boots: systemd blocks when nobody reads them.
func watchBoots(notes *net.UnixConn) <-chan string {
	boots := make(chan string, 2) // the start and a reboot

	go func() {
		defer close(boots)

		pid := ""
		for buffer := make([]byte, 4096); ; {
			n, err := notes.Read(buffer)
			if err != nil {
				return
			}

			note := string(buffer[:n])
			if match := leader.FindStringSubmatch(note); match != nil {
				pid = match[1]
			}
			if pid != "" && strings.Contains(note, "READY=1") {
				boots <- pid
				pid = ""
			}
		}
	}()

	return boots
}

// booted waits until the host has started, for the first time or again.
func (h *host) booted() error {
	select {
	case pid, ok := <-h.boots:
		if !ok {
			return errors.New("systemd-nspawn has ended")
		}
		h.pid = pid
		return nil
	case <-time.After(time.Minute):
		return errors.New("the host has not started within a minute")
	}
}

// reboot restarts the host.
func (h *host) reboot() {
	h.t.Helper()
	_, _ = h.run("systemctl reboot", "") // the reboot may end this command
	if err := h.booted(); err != nil {
		h.t.Fatal(err)
	}
}

// destroy ends the host as a power cut would. Only its disks in /run/disks stay.
func (h *host) destroy() {
	h.t.Helper()
	h.mustRun("systemctl kill --signal=KILL 'bcm-*'; systemctl stop 'bcm-*'")
	h.stop()
}
