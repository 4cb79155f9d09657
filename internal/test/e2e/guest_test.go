package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"bcm/cmd/bcm/bcmtest"
)

// guest is a machine with a kernel of its own, in User Mode Linux. Unlike the host, it has clients for NFS
// and SMB, and an NFS server. It sees the host's files read-only, so it runs the same programs.
type guest struct {
	name    string
	address string
	dir     string // is /mnt/host in the guest
	monitor *monitor
}

// guestBridge is the address of the host in the network of the guests.
const guestBridge = "10.45.0.1"

// guestInit sets a guest up, and then runs each script that the host puts into their common folder.
const guestInit = `#!/bin/sh
export PATH=/usr/sbin:/usr/bin
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t devtmpfs devtmpfs /dev
for dir in /run /mnt /var/lib/nfs; do mount -t tmpfs tmpfs $dir; done

mkdir -p /mnt/host /run/etc /run/tmp /run/kernel/lib/modules
mount -t hostfs none /mnt/host -o "$(dirname "$0")"
(cd /etc && cp passwd group services protocols netconfig ld.so.cache /run/etc)
mount --bind /run/etc /etc
ln -s /proc/mounts /etc/mtab

ln -s /usr/lib/uml/modules/"$(uname -r)" /run/kernel/lib/modules/
printf '#!/bin/sh\nexec /usr/sbin/modprobe -d /run/kernel "$@"\n' >/run/modprobe
chmod +x /run/modprobe
echo /run/modprobe >/proc/sys/kernel/modprobe

hostname "$NAME"
ip link set lo up
ip address replace 127.0.0.1/32 dev lo # the grid has another loopback address, on the host
ip address del 127.0.0.1/8 dev lo
echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet
ip address add "$ADDRESS/24" dev vec0
ethtool -K vec0 tso off gso off
ip link set vec0 up
ip route add default via ` + guestBridge + `

cd /mnt/host
while sleep 0.5; do
	[ -e script ] || continue
	mv script running
	TMPDIR=/run/tmp sh -e running >output 2>&1
	echo $? >ended
	mv ended status
done
`

// newGuestNetwork makes a bridge in the test's own network. It skips the test unless all programs exist.
func newGuestNetwork(t *testing.T, programs ...string) {
	for _, name := range append(programs, "linux.uml", "ethtool", "modprobe") {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("SKIPPED: %v; make test-systems installs it", err)
		}
	}

	ipCommand(t, "", "link add guests type bridge",
		"link set guests gso_max_segs 1", // guests drop larger packets
		"address add "+guestBridge+"/24 dev guests", "link set guests up")
	check(t, os.WriteFile("/proc/sys/net/ipv4/conf/guests/route_localnet", []byte("1"), 0))
}

// startGuest starts a guest, which ends with the test.
func startGuest(t *testing.T, m *monitor, name string, number int) *guest {
	g := &guest{
		name:    name,
		address: fmt.Sprint("10.45.0.", 10+number),
		dir:     t.TempDir(),
		monitor: m,
	}
	tap, init := fmt.Sprint("tap", number), filepath.Join(g.dir, "init")

	ipCommand(t, "", "tuntap add "+tap+" mode tap", "link set "+tap+" master guests up")
	check(t, os.WriteFile(init, []byte(guestInit), 0o755))

	kernel := withChildren("linux.uml", "mem=600M", "uml_dir="+t.TempDir(), "umid=g",
		"root=/dev/root", "rootfstype=hostfs", "rootflags=/", "ro", "quiet", "con=null", "con0=null,fd:1",
		fmt.Sprintf("vec0:transport=tap,ifname=%s,mac=02:00:00:00:00:%02x", tap, 10+number),
		"init="+init, "NAME="+name, "ADDRESS="+g.address)
	kernel.Env = append(os.Environ(), "TMPDIR="+t.TempDir())

	m.start(t, name, kernel)

	return g
}

// withChildren returns the command for a program that ends at the first signal, with all processes that it
// has started.
func withChildren(args ...string) *exec.Cmd {
	const script = `trap exit TERM; setpriv --pdeathsig KILL unshare --pid --kill-child "$@" & wait $!`
	return exec.Command("sh", append([]string{"-c", script, "sh"}, args...)...)
}

// run runs a shell script in the guest, and returns its output. The script must succeed.
func (g *guest) run(t *testing.T, script string) string {
	t.Helper()
	in := func(name string) string { return filepath.Join(g.dir, name) }
	check(t, os.Rename(bcmtest.WriteFile(t, in("draft"), script), in("script")))

	var status []byte
	err := g.monitor.poll(func() (err error) {
		status, err = os.ReadFile(in("status"))
		return err
	})

	out, _ := os.ReadFile(in("output"))
	if err != nil || strings.TrimSpace(string(status)) != "0" {
		t.Fatalf("%s: got the exit code %q and %v, want success of:\n%s\noutput:\n%s", g.name, status, err, script, out)
	}

	check(t, os.Remove(in("status")))
	return string(out)
}
