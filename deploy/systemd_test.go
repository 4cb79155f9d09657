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

	"bcm/internal/test/testenv"
)

// boot prepares the file system of a host like setUp, and starts systemd there. Of the services of
// this machine, only those of systemd itself run. A cgroup of its own keeps the host apart from
// others.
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
echo host-1 >etc/hostname
: >etc/fstab
rm -rf etc/systemd/system var/log/journal var/lib/man-db/auto-update
mkdir etc/systemd/system
ln -s /lib/systemd/system/multi-user.target etc/systemd/system/default.target
while systemd-nspawn --quiet --directory="$1/root" --boot --machine="$2" --network-namespace-path="/run/netns/$2" \
	--notify-ready=yes --register=no --keep-unit --resolv-conf=off --timezone=off --link-journal=no --console=pipe
	[ $? -eq 133 ] # a reboot
do :; done`

// bootedHost is a host with a real systemd.
type bootedHost struct {
	host
	boots <-chan string // gets the pid of systemd whenever the host has started
}

// newBootedHost starts a host with systemd. It skips the test if this machine doesn't allow it.
func newBootedHost(t *testing.T) *bootedHost {
	t.Helper()
	if _, err := exec.LookPath("systemd-nspawn"); err != nil {
		t.Skip("SKIPPED: systemd-nspawn was not found (package systemd-container)")
	}

	prefix, addresses := newNetwork(t, "host-1")
	machine := prefix + "host-1"
	socket := filepath.Join(t.TempDir(), "notify")
	notes, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: socket, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}

	ctx, stop := context.WithCancel(t.Context())
	container := exec.CommandContext(ctx, "unshare", "--mount", "sh", "-ec", boot, "sh", t.TempDir(),
		machine, addresses)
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

	h := &bootedHost{host{t: t, name: "host-1"}, watchBoots(notes)}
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
func (h *bootedHost) booted() error {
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

// The units work with a real systemd, which the other tests only imitate.
func TestSystemd(t *testing.T) {
	testenv.Long(t, "it builds the package and boots a host twice")

	h := newBootedHost(t)
	built := buildPackage(t)
	h.copy(built, "/root/"+filepath.Base(built))
	h.mustRun("apt-get install -y ./bcm_*.deb")

	if out := h.mustRun("systemd-analyze verify bcm-manager.service bcm-agent.service 2>&1"); out != "" {
		t.Errorf("systemd warns about the units:\n%s", out)
	}

	startNodes(t, &h.host)
	for _, c := range []struct{ name, commands, want string }{
		{
			name: "reload",
			commands: "systemctl reload bcm-manager bcm-agent; journalctl --sync; " +
				"journalctl -u bcm-manager -u bcm-agent | grep -c 'configuration reloaded'",
			want: "2\n",
		},
		{
			name: "crash",
			commands: `for unit in bcm-manager bcm-agent; do
	kill -QUIT $(systemctl show -P MainPID $unit)
	until [ "$(systemctl show -P NRestarts -P ActiveState $unit | xargs)" = "1 active" ]; do sleep 0.1; done
done`,
			want: "",
		},
		{
			name: "port below 1024",
			commands: useDropIn("bcm-manager", "low-ports") +
				`sed -i.before 's/api: ":7443"/api: ":443"/' /etc/bcm/bcm.yaml
systemctl restart bcm-manager
mv /etc/bcm/bcm.yaml.before /etc/bcm/bcm.yaml
systemctl restart bcm-manager`,
			want: "",
		},
		{
			name: "commands",
			commands: `useradd --create-home eva
bcm backup files $(bcm backup run --client host-1 --shell 'id -un; echo ~' --file who \
  --command-user eva --wait --quiet) /who --get -`,
			want: "eva\n/home/eva\n",
		},
		{
			name: "agent without commands",
			commands: useDropIn("bcm-agent", "no-commands") + `systemctl restart bcm-agent
echo private >/home/eva/file; chmod 0 /home/eva/file; chown eva: /home/eva/file
backup=$(bcm backup run --client host-1 --path /home --wait --quiet)
rm /home/eva/file
bcm backup restore $backup --origin --path /home/eva/file >/dev/null 2>&1
stat -c '%U %a' /home/eva/file; cat /home/eva/file`,
			want: "eva 0\nprivate\n",
		},
		{
			name: "refused configuration",
			commands: `echo 'nonsense: 1' >>/etc/bcm/agent.yaml
! systemctl restart bcm-agent 2>/dev/null
systemctl is-failed bcm-agent
journalctl --sync; journalctl -u bcm-agent -p err -o cat | grep -o 'unknown key "nonsense"'
sed -i /nonsense/d /etc/bcm/agent.yaml`,
			want: "failed\nunknown key \"nonsense\"\n",
		},
		{
			name: "refused join token",
			commands: `rm -r /var/lib/bcm-agent/*
! systemctl restart bcm-agent 2>/dev/null
systemctl is-failed bcm-agent`,
			want: "failed\n",
		},
		{
			name: "storage without rights, upgraded while it waits for the manager",
			commands: useDropIn("bcm-agent", "storage-only") +
				`cat /usr/share/bcm/agent.yaml - >/etc/bcm/agent.yaml <<END
name: storage-1
roles: [backup-storage]
join: [$(bcm token create --roles backup-storage --quiet), host-1:7443]
END
systemctl stop bcm-manager
systemctl restart --no-block bcm-agent
until [ "$(systemctl is-active bcm-agent)" = activating ]; do sleep 0.1; done
apt-get install --reinstall -y ./bcm_*.deb >upgrade.log 2>&1 && grep -c bcm-agent.service upgrade.log ||
	{ cat upgrade.log; journalctl -n 20; exit 1; }
systemctl start bcm-manager
systemctl restart bcm-agent
stat -c %U /var/lib/bcm-agent/storage/blobs`,
			want: "1\nbcm\n",
		},
	} {
		if got := h.mustRun(c.commands); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}

	_, _ = h.run("systemctl reboot", "") // may end with the host
	if err := h.booted(); err != nil {
		t.Fatalf("after a reboot: %v", err)
	}

	h.mustRun("systemctl is-active bcm-manager bcm-agent")
}

// useDropIn returns the commands of the manual for optional settings of a unit, without a restart.
func useDropIn(unit, name string) string {
	dir := unit + ".service.d/"
	return "install -D -m 644 -t /etc/systemd/system/" + dir + " /usr/share/bcm/systemd/" + dir +
		name + ".conf\nsystemctl daemon-reload\n"
}
