package sandbox

import (
	"bytes"
	"cmp"
	"context"
	"embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// ErrUnable says that the node lacks something. It says nothing about the backup.
var ErrUnable = errors.New("the check could not run")

// checks has the scripts that come with bcm.
//
//go:embed checks
var checks embed.FS

// unusedID is the user and group of the scripts of an agent that runs as root. Distributions give it to nobody, so
// no process of the host can look into the sandbox.
const unusedID = 65533

// Sandbox is a folder with all that a script may write to.
type Sandbox struct {
	dir      string
	uid, gid int
	bwrap    string // path of the program

	// dropsRootFirst starts bubblewrap as the script's user. That needs a user namespace, which some distributions
	// forbid. Others forbid the change of the user inside, with AppArmor's profile bwrap-userns-restrict.
	dropsRootFirst bool
}

// New prepares a folder, and tests that bubblewrap works. All its errors are [ErrUnable].
func New(ctx context.Context, dir string) (*Sandbox, error) {
	bwrap, err := exec.LookPath("bwrap")
	if err != nil {
		return nil, fmt.Errorf("%w: install the package bubblewrap", ErrUnable)
	}

	s := &Sandbox{dir: filepath.Join(dir, "sandbox"), bwrap: bwrap}
	s.uid, s.gid = cmp.Or(os.Geteuid(), unusedID), cmp.Or(os.Getegid(), unusedID)
	if err := s.writeFiles(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnable, err)
	}
	if err := s.HandOver(); err != nil {
		return nil, err
	}

	var out bytes.Buffer
	for _, s.dropsRootFirst = range []bool{false, true} {
		code, err := s.Run(ctx, "true", &out)
		if code == 0 || ctx.Err() != nil {
			return s, err
		}
		if err != nil {
			fmt.Fprintln(&out, err)
		}
	}

	reason, _, _ := strings.Cut(out.String(), "\n")
	return nil, fmt.Errorf("%w: bubblewrap doesn't work here (%s); choose a node that may create namespaces, "+
		"which no-commands.conf and most containers forbid", ErrUnable, reason)
}

// DataDir returns the empty folder in which the script starts.
func (s *Sandbox) DataDir() string { return s.dir + "/data" }

func (s *Sandbox) writeFiles() error {
	err := errors.Join(os.CopyFS(s.dir, checks), os.Mkdir(s.DataDir(), 0o700), os.Mkdir(s.dir+"/tmp", 0o700),
		os.WriteFile(s.dir+"/passwd", fmt.Appendf(nil, "drill:x:%d:%d::/tmp:/bin/sh\n", s.uid, s.gid), 0o600),
		os.WriteFile(s.dir+"/group", fmt.Appendf(nil, "drill:x:%d:\n", s.gid), 0o600),
		os.WriteFile(s.dir+"/hosts", []byte("127.0.0.1 localhost drill\n"), 0o600),
		os.Chmod(s.dir, 0o711)) // the folder above keeps other users out

	scripts, _ := fs.Glob(checks, "checks/*") // the pattern is valid
	for _, name := range scripts {
		err = errors.Join(err, os.Chmod(filepath.Join(s.dir, name), 0o700))
	}
	return err
}

// HandOver makes the script's user the owner of all files, and lets it read them.
func (s *Sandbox) HandOver() error {
	err := filepath.WalkDir(s.dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || path == s.dir {
			return err
		}

		needed := fs.FileMode(0o400)
		if e.IsDir() {
			needed = 0o500
		}

		info, err := e.Info()
		if err == nil && e.Type() != fs.ModeSymlink && info.Mode()&needed != needed {
			err = os.Chmod(path, info.Mode()|needed)
		}
		return cmp.Or(err, os.Lchown(path, s.uid, -1))
	})
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnable, err)
	}

	return nil
}

// launcher makes the script the first victim if memory runs out, and stops a flood of processes. The scripts
// that come with bcm leave their failures in a file.
const launcher = `echo 1000 >/proc/self/oom_score_adj; ulimit -u 4096 -c 0 2>/dev/null; cd /restore &&
	nice bash -e -o pipefail -c "$0" check && exit "$(cat /tmp/.failed 2>/dev/null || echo 0)"`

// Run runs a script in bash, and returns its exit code. All its processes end with it, with ctx, or with the agent.
func (s *Sandbox) Run(ctx context.Context, script string, output io.Writer) (int, error) {
	script = strings.TrimPrefix(strings.ReplaceAll(script, "\r\n", "\n"), "\uFEFF")
	cmd, err := s.command(ctx, "bash", "-c", launcher, script)
	defer func() {
		for _, f := range cmd.ExtraFiles {
			_ = f.Close() // it was only read from
		}
	}()
	if err != nil {
		return -1, fmt.Errorf("%w: %w", ErrUnable, err)
	}

	cmd.Env = []string{
		"PATH=/checks:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/tmp", "LANG=C.UTF-8",
	}
	cmd.Stdout, cmd.Stderr = output, output
	cmd.WaitDelay = time.Minute

	switch err := cmd.Run(); {
	case ctx.Err() != nil:
		return -1, context.Cause(ctx)
	case cmd.ProcessState.ExitCode() < 0:
		return -1, fmt.Errorf("%w: %w", ErrUnable, err)
	}

	return cmd.ProcessState.ExitCode(), nil
}
