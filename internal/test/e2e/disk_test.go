package e2e

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/fsm"
	"bcm/internal/test/testenv"
)

// diskStorage is a storage whose data is outside of its data directory. It has the label disk=own.
type diskStorage struct {
	g                   *testGrid
	name, dataDir, disk string
	process             *process
}

func (g *testGrid) newDiskStorage(name string) *diskStorage {
	dir := g.t.TempDir()
	s := &diskStorage{
		g:       g,
		name:    name,
		dataDir: filepath.Join(dir, "node"),
		disk:    filepath.Join(dir, "disk"),
	}

	s.start()
	return s
}

// args returns the arguments of the agent, with a new token if it has no data directory.
func (s *diskStorage) args() []string {
	g := s.g
	config := bcmtest.WriteFile(g.t, s.dataDir+".yaml", "labels: {disk: own}\nstorage: {reserve: 0, dir: "+s.disk+"}")
	args := []string{
		"agent", "--config", config, "--name", s.name, "--data-dir", s.dataDir, "--roles", fsm.RoleStorage,
		"--listen-storage", g.host + ":0", "--listen-metrics", g.host + ":0",
	}
	if _, err := os.Stat(s.dataDir); err != nil {
		manager := strings.TrimPrefix(g.file.Managers[0].URL, "https://")
		args = append(args, "--join", g.token(1, fsm.RoleStorage)+","+manager)
	}

	return args
}

func (s *diskStorage) start() {
	s.process = s.g.monitor.start(s.g.t, s.name, s.g.command(s.args()...))
	s.process.await("(serving)")
	s.g.statusOf(s.name, "online")
}

// confirm starts a storage that must refuse its directory, and then follows its message.
func (s *diskStorage) confirm() {
	s.g.t.Helper()

	out, err := output(s.g.command(s.args()...))
	file := regexp.MustCompile(`mounted.*touch (\S+)`).FindStringSubmatch(out)
	if err == nil || file == nil {
		s.g.t.Fatalf("the storage has ended with %v: %s", err, out)
	}
	if text := s.g.alert("storage_disk_missing"); !strings.Contains(text, file[1]) {
		s.g.t.Errorf("the alert does not name %s: %s", file[1], text)
	}

	bcmtest.WriteFile(s.g.t, file[1], "")
	s.start()
	s.g.awaitNoAlerts("storage_disk_missing")
}

// newDiskGrid returns a grid in which the task web backs up a folder to the storage one.
func newDiskGrid(t *testing.T) (g *testGrid, one *diskStorage, source string) {
	t.Parallel() // mostly waits

	g = newTestGrid(t, "--demo=false", "--managers", "1", "--storages", "1", "--sesam", "0")
	one, source = g.newDiskStorage("one"), t.TempDir()
	makeTree(t, source, 10, 1)
	g.awaitOutput("", "client add web --storage-label disk=own")
	g.awaitOutput("", "task add web --client web --path "+source)

	return g, one, source
}

func TestStorageWithoutItsDisk(t *testing.T) {
	g, one, source := newDiskGrid(t)
	backup := g.waitFor(g.backup("web"), "succeeded")

	g.monitor.expectEnd(one.process.cmd.Process.Pid)
	check(t, errors.Join(os.Rename(one.disk, one.disk+"-away"), os.Mkdir(one.disk, 0o700)))
	g.alert("storage_disk_missing")
	<-one.process.ended

	one.confirm()
	g.alert("backups_lost")

	one.process.stop(syscall.SIGTERM)
	check(t, errors.Join(os.RemoveAll(one.disk), os.Rename(one.disk+"-away", one.disk)))
	one.confirm()
	g.awaitNoAlerts("backups_")
	g.restoreEqual(backup, source)
	g.restoreEqual(g.waitFor(g.backup("web"), "succeeded"), source)
}

func TestStorageIsInstalledAnewOnItsDisk(t *testing.T) {
	for _, withAnother := range []bool{false, true} {
		t.Run(map[bool]string{false: "alone", true: "another storage takes over"}[withAnother], func(t *testing.T) {
			if withAnother {
				testenv.Long(t, "a further grid")
			}

			g, one, source := newDiskGrid(t)
			backup := g.waitFor(g.backup("web"), "succeeded")
			if withAnother {
				g.newDiskStorage("two")
			}

			one.process.stop(syscall.SIGKILL)
			check(t, os.RemoveAll(one.dataDir))
			g.awaitOutput("Nothing is deleted on its disk", "node remove one --force --yes")
			g.alert("backups_lost")

			one.start()
			g.awaitNoAlerts("backups_")
			g.restoreEqual(backup, source)
			g.restoreEqual(g.waitFor(g.backup("web"), "succeeded"), source)
		})
	}
}

func TestOldDiskHealsBackupsThatWereGivenUp(t *testing.T) {
	g, one, source := newDiskGrid(t)
	backup := g.waitFor(g.backup("web"), "succeeded")
	g.newDiskStorage("two")

	one.process.stop(syscall.SIGKILL)
	check(t, os.RemoveAll(one.dataDir))
	g.awaitOutput("", "node remove one --force --yes")
	g.waitFor(g.backup("web"), "succeeded", "warning")
	g.mustRun("storage", "repository", "repair", "web", "--yes")
	g.awaitOutput("Status +given up", "backup show "+backup.ID)

	one.start()
	g.awaitAlertText("old_copies_kept", "given up")
	g.wantOutput(false, "storage reclaim one --yes", "bcm storage repository repair web")
	g.wantOutput(true, "storage repository repair web", "all copies and backups are intact")
	g.restoreEqual(backup, source)
	g.wantOutput(true, "storage reclaim one --yes", "will delete")
}

func TestOldDiskHealsAListThatWasGivenUp(t *testing.T) {
	for _, steps := range []string{
		"give-up return repair", "give-up delete return repair undelete",
		"delete give-up return repair undelete", "delete give-up return undelete repair",
	} {
		t.Run(steps, func(t *testing.T) { healFromOldSecondary(t, steps) })
	}
}

func healFromOldSecondary(t *testing.T, steps string) {
	testenv.Long(t, "a further grid")

	g, one, source := newDiskGrid(t)
	backup := g.waitFor(g.backup("web"), "succeeded")
	two := g.newDiskStorage("two")
	g.mustRun("client", "update", "web", "--copies", "2")
	g.awaitCopies("web", "one", "two")

	two.process.stop(syscall.SIGKILL)
	check(t, os.RemoveAll(two.dataDir))
	for _, file := range diskPlace(filepath.Join(one.disk, "blobs")).files(t, g.repositoryID("web"), "q*") {
		check(t, os.Remove(file))
	}

	g.awaitOutput("", "node remove two --force --yes")
	g.mustRun("client", "update", "web", "--copies", "1")

	for step := range strings.FieldsSeq(steps) {
		switch step {
		case "give-up":
			g.awaitOutput("giving up|given up|in the bin", "storage repository repair web --yes")
		case "delete":
			g.mustRun("backup", "remove", backup.ID, "--yes")
		case "undelete":
			g.mustRun("backup", "undelete", backup.ID)
		case "return":
			two.start()
			g.awaitAlertText("old_copies_kept", "given up")
		case "repair":
			g.wantOutput(false, "storage reclaim two --yes", "bcm storage repository repair web")
			g.wantOutput(true, "storage repository repair web", "intact")
		}
	}

	g.restoreEqual(backup, source)
}

func TestOldCopyRepairsItsRepository(t *testing.T) {
	testenv.Long(t, "a further grid")

	g, one, source := newDiskGrid(t)
	backup := g.waitFor(g.backup("web"), "succeeded")
	two := g.newDiskStorage("two")
	g.awaitOutput("", "node drain one --wait")
	g.awaitOutput(backup.ID, "storage repository snapshots web --storage one")

	one.process.stop(syscall.SIGTERM)
	two.process.stop(syscall.SIGKILL)
	g.newDiskStorage("three")
	g.awaitOutput("", "node remove two --force --yes")

	if text := g.alert("backups_lost"); !strings.Contains(text, "keep one online") {
		t.Errorf("the alert does not name the old copy: %s", text)
	}
	if out, err := g.run("storage", "reclaim", "one", "--repository", "web", "--yes"); err == nil {
		t.Errorf("the only data was released: %s", out)
	}

	one.start()
	g.awaitNoAlerts("backups_")
	g.restoreEqual(backup, source)
	g.awaitOutput("", "storage repository copy web --from one --wait")
}

func TestGivingUpALostPack(t *testing.T) {
	testenv.Long(t, "a further grid")

	g, one, source := newDiskGrid(t)
	g.waitFor(g.backup("web"), "succeeded")

	packs, err := filepath.Glob(filepath.Join(one.disk, "blobs", g.repositoryID("web"), "*", "p*"))
	if err != nil || len(packs) == 0 {
		t.Fatalf("got the packs %v and error %v, want a pack on the disk", packs, err)
	}

	check(t, os.Remove(packs[0]))
	g.awaitOutput("some data is damaged", "storage repository scrub web --wait")
	g.awaitExit(3, "damaged", "storage", "repository", "verify", "web")
	g.awaitOutput("", "storage repository scrub web --wait") // the grid would soon start it by itself

	g.awaitExit(3, "one has 1 damaged or missing blob", "alert", "list")
	g.awaitOutput("", "storage repository scrub web --give-up --yes")
	g.awaitNoAlerts("storage_damaged")
	g.restoreEqual(g.waitFor(g.backup("web"), "succeeded", "warning"), source)
}

func TestReplacingADamagedDiskHidesNoLoss(t *testing.T) {
	testenv.Long(t, "a further grid")

	g, one, source := newDiskGrid(t)
	g.waitFor(g.backup("web"), "succeeded")

	packs, _ := filepath.Glob(filepath.Join(one.disk, "blobs", g.repositoryID("web"), "*", "p*"))
	check(t, os.Remove(packs[0]))
	g.awaitOutput("some data is damaged", "storage repository scrub web --wait")

	g.newDiskStorage("heir")
	g.drainDamaged("one")
	g.alert("backups_damaged")
	g.awaitExit(3, "heir has 1 damaged or missing blob", "alert", "list")
	g.restoreEqual(g.waitFor(g.backup("web"), "warning"), source)

	g.mustRun("storage", "repository", "repair", "web")
	g.awaitDrained("one")
}

// The secondary copy is off, so that the primary stays empty for as long as the test needs.
func TestTrimSparesTheOnlyCopyDuringARefill(t *testing.T) {
	testenv.Long(t, "a further grid")

	g, one, source := newDiskGrid(t)
	backup := g.waitFor(g.backup("web"), "succeeded")
	two := g.newDiskStorage("two")
	g.mustRun("client", "update", "web", "--copies", "2")
	g.awaitCopies("web", "one", "two")

	two.process.stop(syscall.SIGTERM)
	one.process.stop(syscall.SIGTERM)
	check(t, errors.Join(os.RemoveAll(one.disk), os.Mkdir(one.disk, 0o700)))
	one.confirm()
	g.alert("storage_put_back")

	g.wantOutput(false, "storage repository copy web --from one --to two --trim --wait=false",
		"the last copy of", backup.ID)

	two.start()
	g.awaitNoAlerts("storage_put_back")
	g.restoreEqual(backup, source)
}
