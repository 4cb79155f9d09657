package e2e

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"bcm/cmd/bcm/service"
	"bcm/fsm"
	"bcm/internal/test/testenv"
)

// loopDisk is an ext4 file system in a file.
type loopDisk struct{ image, dir string }

func newLoopDisk(t *testing.T) loopDisk {
	t.Helper()

	d := loopDisk{filepath.Join(t.TempDir(), "image"), t.TempDir()}
	_, err := output(d.script(`truncate -s 2G "$0"; mkfs.ext4 -q -m 0 "$0"; mount -o loop "$0" "$1"`))
	if err != nil {
		t.Skipf("SKIPPED: a disk can't be mounted here: %v", err)
	}

	t.Cleanup(func() { d.do(t, `umount --lazy "$1"`) })
	return d
}

// script returns a shell command that has the image as $0 and the mount point as $1.
func (d loopDisk) script(text string) *exec.Cmd {
	return exec.Command("sh", "-ec", text, d.image, d.dir)
}

func (d loopDisk) do(t *testing.T, script string) {
	t.Helper()
	if out, err := output(d.script(script)); err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
}

// diskFaults cause a fault by its description, and return the function that ends it.
var diskFaults = map[string]func(*testing.T, loopDisk) (repair func()){
	"hangs": func(t *testing.T, d loopDisk) func() {
		// The shell also thaws the disk if the test is killed. Its users could never end otherwise.
		freezer := d.script(`trap '' INT TERM; fsfreeze -f "$1"; echo; cat; fsfreeze -u "$1"`)
		thaw, errIn := freezer.StdinPipe()
		frozen, errOut := freezer.StdoutPipe()
		check(t, errors.Join(errIn, errOut, freezer.Start()))

		_, err := frozen.Read(make([]byte, 1))
		check(t, err)

		return func() { check(t, errors.Join(thaw.Close(), freezer.Wait())) }
	},
	"is read-only": func(t *testing.T, d loopDisk) func() {
		d.do(t, `mount --bind -o ro "$1" "$1"`)
		return func() { d.do(t, `umount --lazy "$1"`) }
	},
	"is full": func(t *testing.T, d loopDisk) func() {
		// Its loop takes the blocks that the node frees.
		filler := d.script(`cd "$1"; fallocate -l 2G filler || :
			while :; do cat /dev/zero >>filler || sleep 0.1; done`)
		endWithTests(filler)
		check(t, filler.Start())

		return func() {
			check(t, syscall.Kill(-filler.Process.Pid, syscall.SIGKILL))
			_ = filler.Wait() // it was killed
			d.do(t, `truncate -s 0 "$1/filler"`)
		}
	},
}

// diskNode is a node with a disk of its own.
type diskNode struct {
	name    string
	disk    loopDisk
	process *process
}

func (n diskNode) dataDir() string { return filepath.Join(n.disk.dir, "data") }

// joinOnDisk starts a node on a disk of its own.
func (g *testGrid) joinOnDisk(name, role string) diskNode {
	n, anyPort := diskNode{name: name, disk: newLoopDisk(g.t)}, g.host+":0"
	args := []string{"agent", "--roles", role, "--listen-storage", anyPort, "--listen-metrics", anyPort}
	if role == fsm.RoleManager {
		args = []string{"manager", "--listen-api", anyPort, "--listen-member", anyPort, "--listen-gossip", anyPort}
	}

	join := g.token(1, role) + "," + strings.TrimPrefix(g.file.Managers[0].URL, "https://")
	cmd := g.command(append(args, "--name", name, "--data-dir", n.dataDir(), "--join", join)...)
	cmd.Env = append(cmd.Env, "BCM_STORAGE_RESERVE=0")

	n.process = g.monitor.start(g.t, name, cmd)
	n.process.await("(serving)")
	g.statusOf(name, "online")

	return n
}

// sickGrid has two nodes of each role, and a third manager. One of each role has a disk that can fail.
type sickGrid struct {
	*testGrid
	manager, backupManager, storage diskNode
	source                          string
}

func newSickGrid(t *testing.T) *sickGrid {
	g := &sickGrid{source: t.TempDir()}
	g.testGrid = newTestGrid(t, "--demo=false", "--managers=1", "--backup-managers=1", "--storages=1")
	makeTree(t, g.source, 10, 1)

	g.manager = g.joinOnDisk("sick-manager", fsm.RoleManager)
	g.joinOnDisk("third-manager", fsm.RoleManager)
	g.backupManager = g.joinOnDisk("sick-backup", fsm.RoleBackupManager)
	g.storage = g.joinOnDisk("sick-storage", fsm.RoleStorage)

	g.mustRun("node", "update", g.storage.name, "--label", "disk=own")
	g.awaitExit(0, "healthy", "operator", "raft", "wait")

	return g
}

// newClient creates a client and a task that have a backup on both storages, with the one that can
// fail as the primary. It returns their name and the backup.
func (g *sickGrid) newClient() (name string, b shownRun) {
	name = strings.NewReplacer("/", "-", "_", "-").Replace(g.t.Name())
	g.addClientAt(name, "disk=own", g.source)
	b = g.waitFor(g.backup(name), "succeeded")

	g.mustRun("client", "update", name, "--copies", "2", "--storage-label", "")
	g.awaitCopies(name, g.storage.name, "storage-1")

	return name, b
}

// readiness returns the answer of a manager to /readyz.
func (g *sickGrid) readiness(n diskNode) (status int, text string) {
	at, err := service.LoadEndpoints(n.dataDir())
	check(g.t, err)

	resp, err := g.http.Get("https://" + at.API.Advertise + "/readyz?verbose")
	check(g.t, err)
	defer resp.Body.Close()

	body, err := io.ReadAll(resp.Body)
	check(g.t, err)

	return resp.StatusCode, string(body)
}

// A node whose disk fails is named with the cause, the others do its work, and it comes back without a
// restart.
func TestSickDisks(t *testing.T) {
	t.Parallel() // mostly waits

	whole := newSickGrid(t)
	for _, c := range []struct {
		role, fault string
		quick       bool
	}{
		{"leader", "hangs", false},
		{"leader", "is read-only", true},
		{"leader", "is full", false},
		{"follower", "hangs", false},
		{"follower", "is read-only", false},
		{"follower", "is full", false},
		{"backup manager", "hangs", false},
		{"backup manager", "is read-only", false},
		{"backup manager", "is full", true},
		{"storage", "hangs", false},
		{"storage", "is read-only", true},
		{"storage", "is full", false},
	} {
		g := *whole
		test := func(t *testing.T) {
			g.testGrid = whole.within(t)
			g.testFault(c.role, c.fault)
		}
		if testenv.Size(c.quick, true) && !t.Run(c.role+" "+c.fault, test) {
			return
		}
	}

	whole.testRepairOfAFileSystem()
}

func (g *sickGrid) testFault(role, fault string) {
	task, earlier := g.newClient()
	n := map[string]diskNode{
		"leader": g.manager, "follower": g.manager, "backup manager": g.backupManager, "storage": g.storage,
	}[role]

	leader := "manager-1"
	if role == "leader" {
		leader = n.name
	}

	g.awaitExit(0, "", "operator", "raft", "transfer-leadership", leader)
	g.whileSick(n, fault, func() {
		if n.name == g.manager.name {
			status, text := g.readiness(n)
			if status != http.StatusServiceUnavailable || !strings.Contains(text, fault) {
				g.t.Errorf("/readyz answers %d and %q, want 503 and %q", status, text, fault)
			}
		}

		b := g.waitFor(g.backup(task), "succeeded")
		if b.Node == n.name {
			g.t.Errorf("the backup ran on %s, want another node", b.Node)
		}

		g.wantRestore(earlier, "backup-1")
	})

	g.statusOf(n.name, "online")
	g.awaitNoAlerts("node_")
	g.awaitExit(0, "healthy", "operator", "raft", "wait")
	g.wantRestore(g.waitFor(g.backup(task), "succeeded"), g.backupManager.name)
}

// whileSick causes a fault, waits until the grid names it, and calls do before it ends the fault.
func (g *sickGrid) whileSick(n diskNode, fault string, do func()) {
	repair := diskFaults[fault](g.t, n.disk)
	defer repair()

	began := time.Now()
	g.eventually("another manager leads", func() error {
		if g.leader() == n.name {
			return errors.New("it still leads")
		}
		return nil
	})

	replaced := time.Since(began)
	g.awaitDegraded(n, fault)
	g.t.Logf("did not lead after %v, degraded after %v", replaced.Round(time.Second/10),
		time.Since(began).Round(time.Second/10))

	do()
}

func (g *sickGrid) awaitDegraded(n diskNode, fault string) {
	g.awaitAlertText("node_degraded", n.name+" ")
	g.eventually(n.name+" is degraded", func() error {
		var shown struct{ Status, Reason string }
		g.mustCall(http.MethodGet, "/v1/nodes/"+n.name, nil, &shown)

		named := strings.Contains(shown.Reason, n.dataDir()) && strings.Contains(shown.Reason, fault)
		if shown.Status != "degraded" || !named {
			return fmt.Errorf("got %+v, want its directory and %q", shown, fault)
		}
		return nil
	})
}

func (g *sickGrid) wantRestore(b shownRun, node string) {
	target := filepath.Join(g.t.TempDir(), "target")
	g.mustRun("backup", "restore", b.ID, "--node", node, "--target", target, "--wait")
	sameTree(g.t, g.source, target)
}

// ext4 turns read-only after an error, and can only be repaired while no file is open. A manager closes
// its files after a failed write, says why it waits, and opens them again.
func (g *sickGrid) testRepairOfAFileSystem() {
	n := g.manager
	n.disk.do(g.t, `mount -o remount,abort "$1"`)
	g.newTask(g.source)

	n.process.await("(has closed its files)")
	g.awaitDegraded(n, "the disk of")

	g.eventually("the disk is unmounted", func() error { return syscall.Unmount(n.disk.dir, 0) })
	g.awaitDegraded(n, "is not mounted")
	entries, err := os.ReadDir(n.disk.dir)
	if err != nil || len(entries) > 0 {
		g.t.Errorf("got %v and %v in the mount point, want nothing", entries, err)
	}

	// A namespace of another test may keep the broken file system alive, and the same image would lead to it.
	n.disk.do(g.t, `cp --sparse=always "$0" "$0.copy" && mv "$0.copy" "$0"`)
	n.disk.do(g.t, `e2fsck -fy "$0" || [ $? = 1 ]; mount -o loop "$0" "$1"`)
	g.statusOf(n.name, "online")
	g.awaitExit(0, "healthy", "operator", "raft", "wait")
}
