package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"bcm/internal/test/testenv/slowfs"
)

// nasClient is a backup manager that has its own mount of a shared folder, as if it ran on a machine
// of its own. All of them see their mounts at the same path.
type nasClient struct {
	grid *nasGrid
	name string
	args []string

	// dir is a shared mount that the process sees as the grid's mountRoot. Everything that the test
	// mounts or unmounts in it appears or disappears there too.
	dir     string
	mount   *slowfs.Mount // nil while the share is not mounted
	network string        // ID of the process that keeps its network namespace; empty if it has none
	process *process
}

// enterMounts is a script for a new mount namespace. It shows the directory $1 at $2, and runs the
// arguments from $4 on. It drops its copies of other mounts whose paths begin with $3, because they
// would keep the file systems of other tests busy.
const enterMounts = `
mount --rbind "$1" "$2" || exit
cut -d ' ' -f 5 /proc/self/mountinfo | while read -r point; do
	case $point in
	"$2" | "$2"/*) ;;
	"$3"*) umount --lazy --no-canonicalize "$point" 2>/dev/null ;;
	esac
done
shift 3
exec "$@"`

// newNASClient mounts the share for a new backup manager, and starts it.
func newNASClient(g *nasGrid, number int) *nasClient {
	t := g.t
	c := &nasClient{grid: g, name: fmt.Sprint("reader-", number), dir: t.TempDir()}
	check(t, os.Mkdir(c.mountPoint(), 0o755))

	if err := unix.Mount(c.dir, c.dir, "", unix.MS_BIND, ""); err != nil {
		t.Skipf("needs the right to mount: %v", err)
	}

	t.Cleanup(func() { check(t, unix.Unmount(c.dir, unix.MNT_DETACH)) })
	check(t, unix.Mount("", c.dir, "", unix.MS_PRIVATE, ""))
	check(t, unix.Mount("", c.dir, "", unix.MS_SHARED, ""))
	c.mountFolder(g.share)

	if os.Getenv(ownNetworkVariable) != "" {
		c.addNetwork(number)
	}

	c.args = []string{
		"agent", "--roles", "backup-manager", "--name", c.name, "--data-dir", t.TempDir(),
		"--join", g.token(1, "backup-manager") + "," + strings.TrimPrefix(g.file.Managers[0].URL, "https://"),
	}
	c.start()

	// A process can't end while its mount holds an operation.
	t.Cleanup(func() {
		c.release()
		_ = c.process.cmd.Process.Signal(syscall.SIGCONT) // it may have ended
		_ = c.process.end(syscall.SIGTERM)                // the test may have killed it
		c.unmount()
	})

	return c
}

// addNetwork gives the client a network namespace, with a link to the grid's loopback addresses.
func (c *nasClient) addNetwork(number int) {
	t := c.grid.t
	keeper := exec.Command("sleep", "infinity")
	keeper.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
	c.grid.monitor.start(t, "network of "+c.name, keeper)
	c.network = strconv.Itoa(keeper.Process.Pid)

	subnet := fmt.Sprintf("10.44.%d.", number)
	ipCommand(t, "", "link add "+c.name+" type veth peer name far netns "+c.network,
		"address add "+subnet+"1/24 dev "+c.name, "link set "+c.name+" up")
	ipCommand(t, c.network, "address add "+subnet+"2/24 dev far", "link set far up",
		"route add default via "+subnet+"1")

	for _, pid := range []string{c.network, strconv.Itoa(os.Getpid())} {
		const script = "echo 1 > /proc/sys/net/ipv4/conf/all/route_localnet"
		if out, err := output(exec.Command("nsenter", "-n", "-t", pid, "sh", "-c", script)); err != nil {
			t.Fatalf("%s: %v: %s", script, err, out)
		}
	}
}

// setInterface takes the client's network interface "down" or "up". No connection is closed.
func (c *nasClient) setInterface(state string) { ipCommand(c.grid.t, "", "link set "+c.name+" "+state) }

// start starts the backup manager. It may run until the whole test ends.
func (c *nasClient) start() {
	g := c.grid
	var args []string
	if c.network != "" {
		args = []string{"nsenter", "-n", "-t", c.network}
	}

	args = append(args, "unshare", "--mount", "--propagation", "slave", "sh", "-c", enterMounts, "sh")
	args = append(args, c.dir, g.mountRoot, filepath.Join(os.TempDir(), "Test"), g.bin)
	c.process = g.monitor.start(g.whole, c.name, exec.Command(args[0], append(args[1:], c.args...)...))
}

func (c *nasClient) signal(signal syscall.Signal) {
	check(c.grid.t, c.process.cmd.Process.Signal(signal))
}

// kill ends the backup manager with SIGKILL.
func (c *nasClient) kill() {
	c.grid.monitor.expectEnd(c.process.cmd.Process.Pid)
	c.signal(syscall.SIGKILL)
	c.release()
	c.process.stop(syscall.SIGKILL)
}

func (c *nasClient) mountPoint() string { return filepath.Join(c.dir, "nas") }

// mountFolder mounts a folder as the client's share, in place of the present one.
func (c *nasClient) mountFolder(folder string) {
	c.unmount()

	var err error
	c.mount, err = c.grid.server.Mount(folder, c.mountPoint(), slowfs.Options{})
	check(c.grid.t, err)
}

// unmount removes the share. Operations on its open files fail.
func (c *nasClient) unmount() {
	if c.mount != nil {
		check(c.grid.whole, c.mount.Unmount())
		c.mount = nil
	}
}

// cover mounts a folder over the share, whose open files keep working, and returns a function that
// removes it.
func (c *nasClient) cover(folder string) (uncover func()) {
	t := c.grid.t
	other := c.grid.server.MountForTest(t, folder, slowfs.Options{})
	check(t, unix.Mount(other.Dir, c.mountPoint(), "", unix.MS_BIND, ""))

	return func() { check(t, unix.Unmount(c.mountPoint(), unix.MNT_DETACH)) }
}

// release lets the operations go on that the mount holds.
func (c *nasClient) release() {
	if c.mount != nil {
		check(c.grid.whole, c.mount.Release())
	}
}

// operations returns how many operations of a kind the mount has got since the last hold.
func (c *nasClient) operations(kind string) int {
	counters, err := c.mount.Counters()
	check(c.grid.t, err)

	return counters.ByKind[kind]
}
