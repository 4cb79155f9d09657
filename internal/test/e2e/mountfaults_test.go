package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"

	"bcm/internal/test/testenv"
)

func TestInterruptedListingOfAMountLosesNoNames(t *testing.T) {
	t.Parallel() // mostly waits
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	var once sync.Once
	thread := syscall.Gettid()
	files := listedFiles{count: 3500, beforePage: func(ctx context.Context) {
		once.Do(func() {
			_ = syscall.Tgkill(os.Getpid(), thread, syscall.SIGWINCH)
			<-ctx.Done()
		})
	}}

	dir, _ := newScene(t, files).mount("b1")
	if names, err := os.ReadDir(dir); !errors.Is(err, syscall.EIO) {
		t.Errorf("got %d names and %v, want an input/output error", len(names), err)
	}

	names, err := os.ReadDir(dir)
	if err != nil || len(names) != files.count {
		t.Errorf("the next listing got %d names and %v, want %d", len(names), err, files.count)
	}
}

func testDamagedLinkInMount(k *kitchen) {
	k.must("mkdir mnt data && echo intact > data/file && ln -s file data/good", "")
	task := k.newTask(k.dir + "/data")
	first := k.waitFor(k.backup(task), "succeeded")

	place := diskPlace(filepath.Join(k.member("storage-1").DataDir, "storage", "blobs"))
	repository := k.repositoryID(first.Repository)
	before := place.blobs(k.t, repository)

	k.must("ln -s elsewhere data/bad", "")
	b := k.waitFor(k.backup(task), "succeeded")
	for name := range place.blobs(k.t, repository) {
		if strings.HasPrefix(name, "p") && before[name] == nil {
			place.remove(k.t, repository, name)
		}
	}

	k.wantOutput(true, "backup files "+b.ID, "bad -> (damaged)", "good -> file")
	k.wantOutput(true, "backup diff "+b.ID, "bad")
	k.mount(k.dir+"/mnt", b.ID)
	k.must("! cp -a mnt copy && cat copy/good", "bad': Input/output error\nintact")

	k.wantOutput(false, "storage repository verify "+b.Repository)
	k.wantOutput(true, "backup restore "+task+" --node "+b.Node+" --target "+k.dir+"/restored",
		"using backup "+first.ID, b.ID+" is damaged")
}

func testMountOutlivesLogin(k *kitchen) {
	k.must("mkdir mnt data && echo one > data/one && echo two > data/two", "")
	b, home := k.waitFor(k.backup(k.newTask(k.dir+"/data")), "succeeded"), k.t.TempDir()
	login := []string{"login", "admin", "--addr", k.file.Managers[0].URL, "--cacert", k.file.CA,
		"--password-file", k.tempFile(k.file.Admin.Password)}

	check(k.t, k.commandAt(home, login...).Run())
	p := k.startMount(k.commandAt(home, "backup", "mount", b.ID, k.dir+"/mnt"), k.dir+"/mnt")
	k.wantOutput(true, "backup show "+b.ID, "Mounted by", "admin, until")

	check(k.t, k.commandAt(home, "logout").Run())
	k.must("! cat mnt/one", "Permission denied")
	check(k.t, k.commandAt(home, login...).Run())
	k.must("cat mnt/one mnt/two", "one\ntwo")
	check(k.t, p.end(syscall.SIGINT))
	k.wantOutput(false, "backup unmount "+b.ID, "is not mounted")

	k.mount(k.dir+"/mnt", b.ID)
	k.wantOutput(false, "backup remove --yes "+b.ID, "bcm backup unmount "+b.ID)
	k.must("bcm backup unmount "+b.ID+" && bcm backup remove --yes "+b.ID, "no longer mounted")
}

func testBsdtarInMount(k *kitchen) {
	needPrograms(k.t, "bsdtar")
	k.must("mkdir mnt data && echo content > data/file", "")
	task := k.newTask(k.dir + "/data")
	k.waitFor(k.backup(task), "succeeded")

	k.mount(k.dir+"/mnt", "--client", strings.Replace(task, "task", "client", 1))
	k.must("timeout 60 bsdtar -cf - mnt | tar -xO && stat -fc %S-%l mnt mnt/*/latest/", "content\n4096-255\n4096-255")
}

// The recipe must work a second time in the same folder, so it leaves no dead mount.
func testFilesFromImage(k *kitchen) {
	testenv.Long(k.t, "needs QEMU")
	needPrograms(k.t, "qemu-storage-daemon", "qemu-img", "sfdisk", "mkfs.ext4")
	k.must(`mkdir mnt data root && echo inside > root/file && truncate -s 12M data/vda.raw &&
		printf '1M,1M\n2M,8M\n' | sfdisk -q data/vda.raw && mkfs.ext4 -q -d root -E offset=2097152 data/vda.raw 8M`, "")
	k.mount(k.dir+"/mnt", k.waitFor(k.backup(k.newTask(k.dir+"/data")), "succeeded").ID)

	steps := scriptsOf(k.t, "mounts.md", "Get files from a disk image")
	script := fmt.Sprint("set -e\n", steps[0], "cat files/file\n", steps[1])
	for range 2 {
		k.must(strings.ReplaceAll(script, "/mnt/backup", k.dir+"/mnt"), "inside")
	}
}
