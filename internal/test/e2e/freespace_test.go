package e2e

import (
	"crypto/rand"
	"fmt"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/fsm"
	"bcm/internal/test/testenv"
)

// tightStorage is the storage "tight". Its small disk is mounted only in the mount namespace of its host.
type tightStorage struct {
	g         *testGrid
	pid, disk string
}

func (g *testGrid) newTightStorage(fileSystem string) *tightStorage {
	dir := g.t.TempDir()
	host := exec.Command("sleep", "infinity")
	host.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
	g.monitor.start(g.t, "host", host)

	s := &tightStorage{g, strconv.Itoa(host.Process.Pid), filepath.Join(dir, "disk")}
	s.shell(`mkdir "$0"; truncate -s 300M "$0.img"; mkfs.` + fileSystem + ` -q "$0.img"; mount -o loop "$0.img" "$0"`)

	config := bcmtest.WriteFile(g.t, dir+"/config.yaml", "storage: {reserve: 8000000, dir: "+s.disk+"/bcm}")
	g.monitor.start(g.t, "tight", s.onHost(g.command(
		"agent", "--config", config, "--name", "tight", "--data-dir", dir+"/node", "--roles", fsm.RoleStorage,
		"--listen-storage", g.host+":0", "--listen-metrics", g.host+":0",
		"--join", g.token(1, fsm.RoleStorage)+","+strings.TrimPrefix(g.file.Managers[0].URL, "https://"))))
	g.statusOf("tight", "online")
	g.awaitOutput("", "node update tight --label disk=own")

	return s
}

func (s *tightStorage) onHost(cmd *exec.Cmd) *exec.Cmd {
	entered := exec.Command("nsenter", append([]string{"-m", "-t", s.pid}, cmd.Args...)...)
	entered.Env = cmd.Env

	return entered
}

// shell runs a script that has the mount point as $0.
func (s *tightStorage) shell(script string) {
	s.g.t.Helper()
	if out, err := output(s.onHost(exec.Command("sh", "-ec", script, s.disk))); err != nil {
		s.g.t.Fatalf("%s: %v: %s", script, err, out)
	}
}

// fill limits the single bytes: they are so slow that they would take all that the storage frees of its spare file.
func (s *tightStorage) fill() {
	s.shell(`for size in 1M 4k '1 count=4096'; do dd if=/dev/zero bs=$size >>"$0/filler" || sync -f "$0"; done`)
}

// bcm runs a command on the storage's host.
func (s *tightStorage) bcm(args string) {
	s.g.t.Helper()
	_, err := s.try(args)
	check(s.g.t, err)
}

func (s *tightStorage) fails(args, want string) {
	s.g.t.Helper()
	out, err := s.try(args)
	if err == nil || !strings.Contains(out, want) {
		s.g.t.Fatalf("got %v, want a failure with %q", err, want)
	}
}

func (s *tightStorage) try(args string) (string, error) {
	cmd := exec.Command("timeout", append([]string{"3m", s.g.bin}, strings.Fields(args)...)...)
	cmd.Env = s.g.env()

	out, err := output(s.onHost(cmd))
	s.g.t.Logf("bcm %s\n%s", args, out)

	return out, err
}

// After half of the backups are deleted, the commands that the alert leads to make room for the next one. In the
// mixed cases, the other backups need a part of each pack.
func TestFullStorageIsFreed(t *testing.T) {
	testenv.Long(t, "it fills seven disks")
	needPrograms(t, "mkfs.ext4", "mkfs.xfs", "nsenter")
	if _, err := output(exec.Command("unshare", "--mount", "losetup", "--find")); err != nil {
		t.Skipf("SKIPPED: a disk can't be mounted here: %v", err)
	}

	t.Parallel()
	for _, name := range []string{
		"ext4 primary", "xfs primary", "ext4 copy", "xfs copy", "ext4 quota", "xfs primary mixed", "xfs copy mixed",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			words := strings.Fields(name)
			testFullStorageIsFreed(t, words[0], words[1], len(words) > 2)
		})
	}
}

func testFullStorageIsFreed(t *testing.T, fileSystem, full string, mixed bool) {
	g := newTestGrid(t, "--managers", "1", "--storages", "1", "--sesam", "0")
	label := "own"
	if full == "copy" {
		label = "roomy"
		g.storageWith("roomy", filepath.Join(t.TempDir(), "roomy"), "labels: {disk: roomy}\nstorage: {min_age: 1s}")
	}

	s, source := g.newTightStorage(fileSystem), t.TempDir()
	g.awaitOutput("", "client add web --storage-label disk="+label)
	g.awaitOutput("", "task add web --client web --path "+source)
	bcmtest.WriteFile(t, source+"/shared", "All backups need this part of the first one's pack.")

	var backups []shownRun
	contents := map[string]string{}
	backUp := func(status string) {
		data := make([]byte, 14<<20)
		_, _ = rand.Read(data) // it never fails
		if mixed && len(backups) < 5 {
			bcmtest.WriteFile(t, fmt.Sprint(source, "/shared", len(backups)), string(data[:1<<20]))
			data = data[1<<20:]
		}

		bcmtest.WriteFile(t, source+"/data", string(data))
		if b := g.waitFor(g.backup("web"), status); status == "succeeded" {
			backups, contents[b.ID] = append(backups, b), string(data)
		}
	}

	for range 10 { // half of them must also pay for the 5 % that root has taken of ext4
		backUp("succeeded")
	}

	if text := g.alert(s.runOutOfRoom(full, backUp)); !strings.Contains(text, "bcm storage space tight") {
		t.Errorf("the alert doesn't name the command: %s", text)
	}

	for _, b := range backups[:5] {
		s.bcm("backup remove --yes " + b.ID)
	}

	g.awaitOutput(`In the bin +about (6\d|70)\.\d MiB`, "storage space tight")
	s.bcm("backup empty-bin --yes")
	g.awaitOutput(`Waiting for a prune +about (6\d|70)\.\d MiB`, "storage space tight")
	s.bcm("storage space tight")
	free := fmt.Sprintf("storage space tight --free --give-up %s/bcm --yes", s.disk)
	if full == "copy" && mixed {
		s.fails(free, "bcm storage repository copy --trim")
		s.fails("storage repository copy web --from roomy --to tight --trim", "storage.keep_deleted")
		g.awaitOutput(`tight +empty`, "storage repository show web")
	} else if full == "copy" { // through the API, the data only gets as far as the trash
		s.bcm("storage space tight --give-up " + s.disk + "/bcm --yes")
		s.fails("storage space tight --free", "storage.keep_deleted")
		s.shell(`test $(du -sm "$0/bcm/trash" | cut -f1) -ge 56`)
	}

	s.bcm(free)
	backUp("succeeded")
	if full == "copy" {
		g.awaitOutput(`tight.*whole`, "storage repository show web")
		g.awaitOutput("", "node remove roomy --force --yes")
	}

	for _, b := range backups[5:] {
		target := filepath.Join(t.TempDir(), "target")
		s.bcm("backup restore " + b.ID + " --path " + source + " --node backup-2 --wait --target " + target)
		bcmtest.WriteFile(t, source+"/data", contents[b.ID])
		s.shell("diff -r " + source + " " + target)
	}
}

// runOutOfRoom makes a backup that doesn't fit, and returns the kind of the alert.
func (s *tightStorage) runOutOfRoom(full string, backUp func(status string)) string {
	g := s.g
	switch full {
	case "quota":
		g.awaitOutput("", "storage repository update web --quota 141MiB")
		backUp("failed")
		return "quota_full"
	case "copy":
		g.awaitOutput("", "node update tight --label disk=roomy")
		g.awaitOutput("", "client update web --copies 2")
		g.awaitOutput(`tight.*whole`, "storage repository show web")
		s.fill()
		backUp("succeeded")
		return "copy_failed"
	}

	s.fill()
	backUp("failed")
	return "storage_nearly_full"
}
