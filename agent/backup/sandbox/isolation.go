package sandbox

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// command returns the command that runs a program in the sandbox. The caller closes its ExtraFiles, also after
// an error.
func (s *Sandbox) command(ctx context.Context, program ...string) (*exec.Cmd, error) {
	attributes := &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	dropRoot := []string{
		"setpriv", fmt.Sprint("--reuid=", s.uid), fmt.Sprint("--regid=", s.gid),
		"--clear-groups", "--inh-caps=-all", "--bounding-set=-all",
	}

	var args []string
	copies, files, err := s.executableChecks()
	switch {
	case os.Geteuid() != 0:
		args = s.arguments(s.dir, copies)
	case s.dropsRootFirst:
		// The user can't pass the folders above the sandbox, so it appears at /run, for this process only.
		attributes.Unshareflags = syscall.CLONE_NEWNS
		reveal := []string{"/bin/sh", "-c", `mount -n --bind "$0" /run && exec "$@"`, s.dir}
		args = slices.Concat(reveal, dropRoot, s.arguments("/run", copies))
	default:
		args = append(s.arguments(s.dir, copies), dropRoot...)
	}

	cmd := exec.CommandContext(ctx, args[0], append(args[1:], program...)...)
	cmd.SysProcAttr, cmd.ExtraFiles = attributes, files
	return cmd, err
}

// arguments returns bubblewrap's command line for the sandbox at dir.
func (s *Sandbox) arguments(dir string, furtherMounts []string) []string {
	args := strings.Fields(`--unshare-ipc --unshare-pid --unshare-net --unshare-uts --hostname drill
		--die-with-parent --new-session --proc /proc --dev /dev --dir /etc --dir /var --chdir /`)

	for _, path := range strings.Fields("/usr /bin /sbin /lib /lib64 /etc/alternatives /etc/ld.so.cache") {
		args = append(args, "--ro-bind-try", path, path)
	}
	for _, path := range strings.Fields("/checks /etc/passwd /etc/group /etc/hosts") {
		args = append(args, "--ro-bind", filepath.Join(dir, filepath.Base(path)), path)
	}
	for _, path := range strings.Fields("/tmp /var/tmp /dev/shm") {
		args = append(args, "--bind", dir+"/tmp", path)
	}

	return slices.Concat([]string{s.bwrap}, args, furtherMounts,
		[]string{"--bind", dir + "/data", "/restore", "--remount-ro", "/dev", "--remount-ro", "/"})
}

// executableChecks returns the arguments and files with which bubblewrap copies bcm's checks into memory. That
// needs bubblewrap 0.5, so it returns none unless the disk is mounted with noexec.
func (s *Sandbox) executableChecks() (args []string, files []*os.File, err error) {
	var disk unix.Statfs_t
	err = unix.Statfs(s.dir, &disk)
	if err != nil || disk.Flags&unix.ST_NOEXEC == 0 {
		return nil, nil, err
	}

	const firstExtraFile = 3
	scripts, _ := fs.Glob(checks, "checks/check-*") // the pattern is valid
	for i, name := range scripts {
		f, err := os.Open(filepath.Join(s.dir, name))
		if err != nil {
			return nil, files, err
		}

		files = append(files, f)
		args = append(args, "--perms", "0555", "--ro-bind-data", fmt.Sprint(firstExtraFile+i), "/"+name)
	}

	return args, files, nil
}
