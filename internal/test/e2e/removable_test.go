package e2e

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"bcm/cmd/bcm/bcmtest"
	"bcm/internal/test/testenv"
)

// swapGrid has one fixed storage, and removable disks that take turns at one path. A folder that is renamed stands for
// a disk; deploy has a test with real mounts.
type swapGrid struct {
	*testGrid
	dir, source string
	stopFixed   func(syscall.Signal)
}

const quickDeletion = "min_age: 1s, keep_deleted: 1s"

func newSwapGrid(t *testing.T) *swapGrid {
	g := &swapGrid{dir: t.TempDir(), source: t.TempDir()}
	g.testGrid = newNotifyingGrid(t, time.Second, "--demo=false", "--managers=1", "--sesam=0", "--storages=1")
	g.startFixed()

	g.setPassphrase()
	g.mustRun("client", "add", "web", "--storage-label", "disk=fixed")
	g.mustRun("task", "add", "web", "--client", "web", "--path", g.source)

	return g
}

func (g *swapGrid) startFixed() {
	g.stopFixed = g.storageWith("fixed", g.dir+"/fixed", "labels: {disk: fixed}\nstorage: {"+quickDeletion+"}")
}

func (g *swapGrid) backUp(seed uint64) shownRun {
	g.t.Helper()
	makeTree(g.t, filepath.Join(g.source, fmt.Sprint(seed)), 20, seed)

	return g.waitFor(g.backup("web"), "succeeded")
}

func (g *swapGrid) addDisk(name string) {
	g.t.Helper()
	check(g.t, os.Mkdir(g.dir+"/usb", 0o755))
	g.storageWith(name, g.dir+"/"+name, "storage: {removable: true, dir: "+g.dir+"/usb/bcm, "+quickDeletion+"}")
}

func (g *swapGrid) mount(name string) { check(g.t, os.Rename(g.dir+"/disk-"+name, g.dir+"/usb")) }

// unmount fails if a process has a file on the disk open.
func (g *swapGrid) unmount(name string) {
	g.t.Helper()
	open, _ := filepath.Glob("/proc/[0-9]*/fd/*")
	for _, fd := range open {
		file, _ := os.Readlink(fd)
		isLookedAt := strings.HasSuffix(file, "id") // for a moment, after each change of the folder
		if strings.HasPrefix(file, g.dir+"/usb/") && !isLookedAt {
			g.t.Errorf("%s is still open", file)
		}
	}

	check(g.t, os.Rename(g.dir+"/usb", g.dir+"/disk-"+name))
	g.awaitOutput(`Removable disk +away`, "storage show "+name)
}

func (g *swapGrid) awaitRelease(name string, newest shownRun) {
	g.t.Helper()
	g.awaitOutput(`(?s)Removable disk +released.*Newest backup +`+newest.ID+`.*Copy of the state +yes`,
		"storage show "+name)
}

func (g *swapGrid) wantCalm() {
	g.t.Helper()
	if out := g.mustRun("alert", "list"); strings.Contains(out, "usb-") {
		g.t.Errorf("an alert names a removable disk:\n%s", out)
	}
}

func TestRemovableDisksTakeTurns(t *testing.T) {
	t.Parallel() // mostly waits

	g, receiver := newSwapGrid(t), newWebhookReceiver(t)
	g.mustCall(http.MethodPost, "/v1/receivers", object{"name": "office", "type": "webhook", "url": receiver.URL}, nil)

	first := g.backUp(1)
	g.addDisk("usb-a")
	g.awaitRelease("usb-a", first)
	g.unmount("usb-a")

	check(t, os.RemoveAll(g.source+"/1"))
	second := g.backUp(2)
	g.addDisk("usb-b")
	g.awaitRelease("usb-b", second)
	g.unmount("usb-b")

	g.mustRun("backup", "remove", "--yes", first.ID)
	g.mustRun("backup", "empty-bin", "--yes")
	g.mustRun("storage", "space", "fixed", "--free", "--give-up", g.dir+"/fixed/storage", "--yes")
	for _, kept := range []string{"trash has the pruned packs", "trash is empty"} {
		g.mount("usb-a")
		g.awaitRelease("usb-a", second)
		g.unmount("usb-a")

		packs, _ := filepath.Glob(g.dir + "/disk-usb-a/bcm/trash/*/p*")
		if (len(packs) == 0) != (kept == "trash is empty") {
			t.Errorf("got %v, want that the %s", packs, kept)
		}
	}

	g.wantCalm()
	g.eventually("the receiver has heard of each mount", func() error {
		all, _ := receiver.messages("report")
		if len(all) != 4 || !strings.Contains(all[3].text, "Unmount it before you unplug it") {
			return fmt.Errorf("got %+v", all)
		}
		return nil
	})
}

func TestRemovableDiskOutlivesTheFixedOne(t *testing.T) {
	t.Parallel() // mostly waits

	g := newSwapGrid(t)
	g.backUp(1)
	g.mustRun("node", "update", "storage-1", "--label", "disk=fixed")
	g.mustRun("storage", "repository", "extend", "web", "--storage", "storage-1")
	newest := g.backUp(2)
	g.addDisk("usb-a")
	g.awaitRelease("usb-a", newest)

	g.stopFixed(syscall.SIGTERM)
	check(t, os.RemoveAll(g.dir+"/fixed/storage"))
	g.awaitOutput(`Removable disk +needed`, "storage show usb-a")
	g.restoreEqual(newest, g.source)

	bcmtest.WriteFile(t, g.dir+"/fixed/confirm-new-disk", "")
	g.startFixed()
	g.awaitOutput(`fixed +primary`, "storage repository show web")
	g.awaitOutput(`Condition +intact`, "backup show "+newest.ID)
	g.awaitRelease("usb-a", newest)
	g.unmount("usb-a")
	g.restoreEqual(newest, g.source)
}

func TestRestoreByNameReadsTheOnlyDiskThatIsLeft(t *testing.T) {
	t.Parallel() // mostly waits

	g := newSwapGrid(t)
	carried := g.backUp(1)
	g.addDisk("usb-a")
	g.awaitRelease("usb-a", carried)
	g.unmount("usb-a")
	lost := g.waitFor(g.backup("web"), "succeeded")

	g.stopFixed(syscall.SIGTERM)
	g.mustRun("node", "remove", "fixed", "--force", "--yes")
	g.awaitOutput(`Condition +it is only on a removable disk\s+mount that disk`, "backup show "+carried.ID)
	g.awaitOutput(`Condition +it is lost`, "backup show "+lost.ID)
	g.awaitExit(3, "Only removable disks have backups of web", "protection", "list")

	g.mount("usb-a")
	for _, choice := range [][]string{nil, {"--at", time.Now().Add(time.Minute).Format(time.RFC3339)}} {
		target := filepath.Join(t.TempDir(), "target")
		g.mustRun(append([]string{"restore", "web", g.source, "--target", target, "--node", "backup-2"}, choice...)...)
		sameTree(t, g.source, target)
	}
}

// damagePacks changes a byte in each data pack below a folder.
func (g *swapGrid) damagePacks(dir string) {
	g.t.Helper()
	packs, _ := filepath.Glob(g.dir + dir + "/blobs/*/*/p*")
	for _, pack := range packs {
		data, err := os.ReadFile(pack)
		check(g.t, err)
		data[len(data)/2] ^= 1
		check(g.t, os.WriteFile(pack, data, 0o600))
	}
}

func TestRepairsReadTheMountedDisk(t *testing.T) {
	t.Parallel() // mostly waits

	g := newSwapGrid(t)
	b := g.backUp(1)
	for _, name := range []string{"usb-a", "usb-b"} {
		g.addDisk(name)
		g.awaitRelease(name, b)
		g.unmount(name)
	}

	// The turn doesn't read old packs, so only the repair can find this.
	g.damagePacks("/disk-usb-a/bcm")
	g.mount("usb-a")
	g.awaitRelease("usb-a", b)
	g.awaitOutput("are intact; removable disks that are away were not read: usb-b", "storage repository repair web")
	g.awaitRelease("usb-a", b)
	g.unmount("usb-a")

	g.damagePacks("/fixed/storage")
	out, err := g.run("storage", "repository", "repair", "web", "--yes")
	if err == nil || !strings.Contains(out, "usb-a may have the data") {
		t.Errorf("got %v and %s, want that the repair asks for the disks", err, out)
	}

	g.mount("usb-a")
	g.awaitOutput("are intact", "storage repository repair web")
	g.awaitRelease("usb-a", b)
	g.restoreEqual(b, g.source)
}

// The turn brings indexes that point to the damaged pack, so only a repair finds the data in the disk's older one.
func TestDiskKeepsDataWhoseNewPackIsDamaged(t *testing.T) {
	testenv.Long(t, "prunes, replaces a disk and repairs")
	t.Parallel()

	g := newSwapGrid(t)
	makeTree(t, g.source+"/removed", 20, 9)
	first := g.backUp(1)
	check(t, os.RemoveAll(g.source+"/removed"))
	kept := g.backUp(2)
	g.addDisk("usb-a")
	g.awaitRelease("usb-a", kept)
	g.unmount("usb-a")

	g.mustRun("backup", "remove", "--yes", first.ID)
	g.mustRun("backup", "empty-bin", "--yes")
	g.mustRun("storage", "space", "fixed", "--free", "--give-up", g.dir+"/fixed/storage", "--yes")
	g.damagePacks("/fixed/storage")

	for range 2 { // the second turn would empty the trash
		g.mount("usb-a")
		g.awaitOutput(`(?s)Removable disk +released.*(has lost too|are damaged)`, "storage show usb-a")
		g.unmount("usb-a")
	}

	g.stopFixed(syscall.SIGTERM)
	check(t, os.RemoveAll(g.dir+"/fixed/storage"))
	bcmtest.WriteFile(t, g.dir+"/fixed/confirm-new-disk", "")
	g.startFixed()
	g.mount("usb-a")
	g.awaitOutput("are intact", "storage repository repair web")
	g.restoreEqual(kept, g.source)
}
