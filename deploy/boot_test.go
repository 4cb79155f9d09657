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
rm -rf etc/systemd/system var/log/journal var/lib/man-db/auto-update
mkdir -p etc/systemd/system/bcm-manager.service.d
printf '[Service]\nEnvironment=BCM_NOTIFICATIONS_DELAY=1s BCM_NOTIFICATIONS_CHECK_EVERY=1s\n' \
	>etc/systemd/system/bcm-manager.service.d/test.conf
ln -s /lib/systemd/system/multi-user.target etc/systemd/system/default.target
while systemd-nspawn --quiet --directory="$1/root" --boot --machine="$2" --network-namespace-path="/run/netns/$2" \
	--notify-ready=yes --register=no --keep-unit --resolv-conf=off --timezone=off --link-journal=no --console=pipe
	[ $? -eq 133 ] # a reboot
do :; done`

// newHost starts a host in the network namespace machine. It skips the test if this machine doesn't allow it.
func newHost(t *testing.T, machine, name, addresses string) *host {
	t.Helper()
	socket := filepath.Join(t.TempDir(), "notify")
	notes, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: socket, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}

	ctx, stop := context.WithCancel(t.Context())
	container := exec.CommandContext(ctx, "unshare", "--mount", "sh", "-ec", boot, "sh", t.TempDir(),
		machine, addresses, name)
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

	t.Cleanup(func() {
		stop()
		<-ended
		removeCgroups(machine)
	})

	h := &host{t: t, name: name, boots: watchBoots(notes)}
	if err := h.booted(); err != nil {
		stop()
		<-ended
		t.Skipf("SKIPPED: systemd does not start in a container here: %v: %s", err, problems.String())
	}

	return h
}

func removeCgroups(name string) {
	_ = exec.Command("sh", "-c", `find /sys/fs/cgroup -depth -type d -path "*/$1*" -exec rmdir {} +`, "sh", name).Run()
}

var leader = regexp.MustCompile(`X_NSPAWN_LEADER_PID=(\d+)`)

// watchBoots reads the notifications of systemd-nspawn until the socket is closed. It must go on
// between boots: systemd blocks when nobody reads them.
func watchBoots(notes *net.UnixConn) <-chan string {
	boots := make(chan string, 2) // the start and the reboot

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
