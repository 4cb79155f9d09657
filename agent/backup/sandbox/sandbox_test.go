package sandbox_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/backup/sandbox"
)

// The exit codes of checks.
const (
	passed = 0
	failed = 1
	unable = 125
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func need(t *testing.T, program string) string {
	t.Helper()
	path, err := exec.LookPath(program)
	if err != nil || os.Geteuid() != 0 {
		t.Skipf("needs root and %s", program)
	}
	return path
}

// newSandbox returns a sandbox in which a script has succeeded.
func newSandbox(t *testing.T, dir, script string) *sandbox.Sandbox {
	t.Helper()
	need(t, "bwrap")
	box, err := sandbox.New(t.Context(), dir)
	must(t, err)
	run{script, passed, ""}.check(t, box)
	return box
}

// run is a script with its exit code and a part of its output. The output must never have the word "secret".
type run struct {
	script string
	code   int
	output string
}

func (r run) check(t *testing.T, box *sandbox.Sandbox) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()

	var out strings.Builder
	code, err := box.Run(ctx, "find /tmp -mindepth 1 -delete\n"+r.script, &out)
	must(t, err)

	if code != r.code || !strings.Contains(out.String(), r.output) || strings.Contains(out.String(), "secret") {
		t.Fatalf("%s: want code %d and %q without a secret; got code %d:\n%s", r.script, r.code, r.output, code, &out)
	}
}

const isConfined = `test $(id -u) = 65533 -a ! -e /etc/shadow -a ! -e /run -a ! -w /usr -a ! -w /checks/check-sqlite
	grep 'CapEff:.0*$' /proc/self/status
	touch new /tmp/new`

func TestDiskWithNoexec(t *testing.T) {
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", syscall.MS_NOEXEC, "size=4m,mode=700"); err != nil {
		t.Skipf("can't mount: %v", err)
	}
	t.Cleanup(func() { must(t, syscall.Unmount(dir, 0)) })

	run{"timeout 60 check-sqlite", unable, "usage:"}.check(t, newSandbox(t, dir, isConfined))
}

// AppArmor's profile bwrap-userns-restrict has the same effect as --cap-drop.
func TestChildrenWithoutCapabilities(t *testing.T) {
	bin, script := t.TempDir(), "#!/bin/sh\nexec "+need(t, "bwrap")+` --cap-drop ALL "$@"`
	must(t, os.WriteFile(bin+"/bwrap", []byte(script), 0o755))
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	must(t, os.Chmod(filepath.Dir(bin), 0o755))

	dir := t.TempDir()
	must(t, os.Chmod(dir, 0o700))
	defer syscall.Umask(syscall.Umask(0o077))

	run{"check-sqlite", unable, "usage:"}.check(t, newSandbox(t, dir, isConfined))
	t.Run("noexec", TestDiskWithNoexec)
}

func TestRestrictedAgentGetsAdvice(t *testing.T) {
	need(t, "bwrap")
	runtime.LockOSThread() // the thread ends with the test
	for _, capability := range []uintptr{unix.CAP_SYS_ADMIN, unix.CAP_SETUID, unix.CAP_SETGID} {
		must(t, unix.Prctl(unix.PR_CAPBSET_DROP, capability, 0, 0, 0))
	}

	_, err := sandbox.New(t.Context(), t.TempDir())
	if !errors.Is(err, sandbox.ErrUnable) || !strings.Contains(err.Error(), "no-commands.conf") {
		t.Errorf("got %v, want advice about no-commands.conf", err)
	}
}
