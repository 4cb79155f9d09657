package workloads

import (
	"context"
	_ "embed" // for the functions
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
)

// Functions are for bash scripts that run as root, in a folder that all users can use. Its servers listen only on
// sockets there. The last script must call stop_all.
//
//go:embed functions.sh
var Functions string

// LibvirtURI returns the value of LIBVIRT_DEFAULT_URI for the daemon that start_libvirt starts in a folder.
func LibvirtURI(dir string) string {
	return "qemu+unix:///session?socket=" + dir + "/home/libvirt/libvirt-sock"
}

// Shell runs scripts with the functions in a folder of its own.
type Shell struct {
	Dir     string
	Prelude string // precedes each script
}

// ErrUnavailable says that this machine can't run the scripts.
var ErrUnavailable = errors.New("it needs root and further programs")

// NewShell returns a shell for scripts that use some programs. The caller must close it.
func NewShell(programs ...string) (*Shell, error) {
	for _, name := range programs {
		_, err := exec.LookPath(name)
		if err != nil || os.Geteuid() != 0 {
			return nil, fmt.Errorf("%w: %s", ErrUnavailable, strings.Join(programs, ", "))
		}
	}

	dir, err := os.MkdirTemp("", "bcm-")
	if err != nil {
		return nil, err
	}

	return &Shell{Dir: dir}, os.Chmod(dir, 0o777)
}

// Run returns what a script prints.
func (s *Shell) Run(ctx context.Context, script string) (string, error) {
	cmd := exec.CommandContext(ctx, "bash", "-c", Functions+s.Prelude+"\n"+script)
	cmd.Dir = s.Dir

	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s: %w: %s%s", script, err, out, exit.Stderr)
	}

	return strings.TrimSpace(string(out)), err
}

// Close stops the servers, and removes the folder.
func (s *Shell) Close() error {
	_, err := s.Run(context.Background(), "stop_all")
	return errors.Join(err, os.RemoveAll(s.Dir))
}
