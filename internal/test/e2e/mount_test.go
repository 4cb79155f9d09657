package e2e

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
)

func needFUSE(t *testing.T) {
	needPrograms(t)
	if _, err := os.Stat("/dev/fuse"); err != nil {
		t.Skipf("SKIPPED: %v", err)
	}
}

// mount mounts at a folder until the test ends.
func (g *testGrid) mount(dir string, args ...string) *process {
	cmd := g.command(append(append([]string{"backup", "mount"}, args...), dir)...)
	cmd.Env = g.env()
	return g.startMount(cmd, dir)
}

func (g *testGrid) startMount(cmd *exec.Cmd, dir string) *process {
	p := g.monitor.start(g.t, "the mount", cmd)
	g.t.Cleanup(func() {
		_ = p.end(syscall.SIGTERM)
		_ = syscall.Unmount(dir, syscall.MNT_DETACH) // if it was killed
	})

	p.await("(Ctrl-C)")
	return p
}

func TestMounts(t *testing.T) {
	t.Parallel()
	needFUSE(t)
	g := newTestGrid(t, "--demo=false", "--storages", "1", "--backup-managers", "1", "--sesam", "0")

	for name, test := range map[string]func(*kitchen){
		"equals a restore": testMountEqualsRestore,
		"keeps its backup": testMountKeepsBackup,
		"rights":           testRightsOfMount,
		"damage":           testDamageInMount,
		"damaged link":     testDamagedLinkInMount,
		"login":            testMountOutlivesLogin,
		"bsdtar":           testBsdtarInMount,
		"image":            testFilesFromImage,
	} {
		t.Run(name, func(t *testing.T) { test(emptyKitchen(t, g)) })
	}

	testMountLosesManager(emptyKitchen(t, g))
}

func testMountEqualsRestore(k *kitchen) {
	for seed := range uint64(2) {
		source, dir := k.t.TempDir(), k.t.TempDir()
		makeTree(k.t, source, 250, seed)
		k.must("cd "+source+` && echo x > $'latin-\xe4' && ln -s $'to-\xff' odd && ln nothing twin && mkfifo pipe &&
			mknod null c 1 3 && install -m 0 /dev/null closed && install -m 4755 /dev/null suid &&
			truncate -s 70M holes && echo end >> holes && touch -d 1960-01-01 old && chmod 710 . &&
			mkdir wide && cd wide && touch {1..2100} $'\x01' ' '`, "")
		hasXattrs := syscall.Setxattr(source+"/old", "user.colour", []byte("blue"), 0) == nil

		b := k.waitFor(k.backup(k.newTask(source)), "succeeded")
		k.mustRun("backup", "restore", b.ID, "--node", b.Node, "--target", source+"-restored")
		k.mount(dir, b.ID)

		k.must("cd "+dir+` && cat $'latin-\xe4' && test twin -ef nothing -a ! -e wide/0 && stat -c %a-%t-%T . null`,
			"x\n710-0-0\n644-1-3")
		sameTree(k.t, source+"-restored", dir)
		k.must("! touch "+dir+"/new", "Read-only")

		value := make([]byte, 4)
		_, err := syscall.Getxattr(dir+"/old", "user.colour", value)
		if hasXattrs && string(value) != "blue" {
			k.t.Errorf("got the attribute %q and %v, want blue", value, err)
		}
	}
}

func testMountKeepsBackup(k *kitchen) {
	k.must("mkdir mnt && echo first > file", "")
	task := k.newTask(k.dir)
	client, first := strings.Replace(task, "task", "client", 1), k.waitFor(k.backup(task), "succeeded")

	k.mount(k.dir+"/mnt", "--client", client).stop(syscall.SIGTERM)
	p := k.mount(k.dir+"/mnt", first.ID)
	k.must("cat mnt/file && echo second > file", "first")
	k.wantOutput(false, "backup remove --yes "+first.ID, "is mounted by admin")
	k.wantOutput(false, "backup mount "+first.ID+" "+k.dir, "is not empty")

	second := k.waitFor(k.backup(task), "succeeded")
	k.wantOutput(true, "backup log "+second.ID, "mnt: left out because it is a mounted backup")

	covered := k.newTask(k.dir)
	k.must("mount -t tmpfs cover mnt; trap 'umount mnt' EXIT; touch mnt/real && bcm backup run --wait "+covered+
		" && bcm backup download -o - "+covered+" | tar tz", "mnt/real")

	busy, err := os.Open(k.dir + "/mnt")
	check(k.t, err)
	defer busy.Close()

	check(k.t, p.end(syscall.SIGINT))
	k.must("bcm audit list --json", "unmounted; read 6 B from 1 file")
	k.wantOutput(true, "backup remove --yes "+first.ID)

	k.mount(k.dir+"/mnt", second.ID).stop(syscall.SIGKILL)
	k.mustRun("backup", "run", k.newTask(k.dir), "--complete")
	k.mount(k.dir+"/mnt", "--client", client)
	k.must("cat mnt/"+task+"/latest/file mnt/*/2*Z/file", "second\nsecond")

	k.must("echo third > file", "")
	k.waitFor(k.backup(task), "succeeded")
	k.eventually("the new backup appears", func() error { return k.shell("grep third mnt/*/2*/file").Run() })
	k.must("cat mnt/"+task+"/latest/file", "second")
}

func testRightsOfMount(k *kitchen) {
	k.must("mkdir mnt data && cd data && echo open > open && echo later > later && install -m 600 open private", "")
	b := k.waitFor(k.backup(k.newTask(k.dir+"/data")), "succeeded")
	token := k.must("bcm token create --api --name restorer --no-download -q", "")
	k.wantOutput(false, "backup mount --token "+token+" "+b.ID+" "+k.dir+"/mnt", "download")

	p := k.mount(k.dir+"/mnt", b.ID, "--allow-other", "--token", k.must("bcm token create --api --name reader -q", ""))
	k.must("runuser -u nobody -- sh -c 'cat mnt/open && ! cat mnt/private'", "open\ncat: mnt/private: Permission")

	later, err := os.Open(k.dir + "/mnt/later")
	check(k.t, err)
	defer later.Close()

	k.must("bcm token revoke --api --yes $(bcm token list --api -q --search reader)", "")
	if _, err := later.Read(make([]byte, 1)); err == nil {
		k.t.Error("an open file can be read after the token was revoked")
	}
	p.await("(can't read)")
}

// backUpImage returns the backup of an image that is long enough for several pages of chunks, and its content.
func (k *kitchen) backUpImage() (shownRun, []byte) {
	data := make([]byte, 48<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data)
	check(k.t, os.WriteFile(k.dir+"/disk.img", data, 0o600))
	return k.waitFor(k.backup(k.newTask(k.dir)), "succeeded"), data
}

func readEqual(f *os.File, want []byte, offset, length int) error {
	got := make([]byte, min(length, len(want)-offset))
	_, err := f.ReadAt(got, int64(offset))
	if err == nil && !bytes.HasPrefix(want[offset:], got) {
		err = fmt.Errorf("%d bytes at %d differ", length, offset)
	}
	return err
}

func testDamageInMount(k *kitchen) {
	b, data := k.backUpImage()
	place := diskPlace(filepath.Join(k.member("storage-1").DataDir, "storage", "blobs"))
	for name, content := range place.blobs(k.t, k.repositoryID(b.Repository)) {
		if strings.HasPrefix(name, "p") {
			content[len(content)/2]++
			place.overwrite(k.t, k.repositoryID(b.Repository), name, content)
			break
		}
	}

	dir := k.t.TempDir()
	p := k.mount(dir, b.ID)
	f, err := os.Open(dir + "/disk.img")
	check(k.t, err)
	defer f.Close()

	failed := 0
	for offset := 0; offset < len(data); offset += 4 << 20 {
		if err := readEqual(f, data, offset, 4<<20); errors.Is(err, syscall.EIO) {
			failed++
		} else {
			check(k.t, err)
		}
	}

	p.await("(disk.img of .* is damaged)")
	if failed == 0 || failed > 7 {
		k.t.Errorf("%d of 12 ranges failed, want at most those of one pack", failed)
	}
}

func testMountLosesManager(k *kitchen) {
	b, data := k.backUpImage()
	dir, leader := k.t.TempDir(), k.leader()
	k.mount(dir, b.ID, "--addr", k.member(leader).URL)

	f, err := os.Open(dir + "/disk.img")
	check(k.t, err)
	defer f.Close()

	check(k.t, readEqual(f, data, 0, 3<<20))
	k.kill(leader)

	var readers sync.WaitGroup
	for seed := range uint64(4) {
		readers.Go(func() {
			dice := rand.New(rand.NewPCG(seed, 1))
			for range 30 {
				if err := readEqual(f, data, dice.IntN(len(data)), 1<<dice.IntN(21)); err != nil {
					k.t.Error(err)
					return
				}
			}
		})
	}

	readers.Wait()
	check(k.t, readEqual(f, data, 0, len(data)))
}
