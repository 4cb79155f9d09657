package rival

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/bcmbench/process"
	"bcm/internal/testenv/s3server"
)

// Restic is restic with a repository on the same disk, its fastest case, behind a rest-server on
// the loopback interface without TLS, or in a bucket.
type Restic struct {
	Binary string
	Server string           // the rest-server; "" for a local repository
	Bucket *s3server.Bucket // nil for a local repository
	Dir    string           // for its repositories
	Tree   string           // to back up

	WorkDir     string   // restic's working directory; "" for that of this program
	BackupFlags []string // further flags for backups

	roundDir  string // directory of the round
	url       string
	serverCmd *exec.Cmd // the rest-server
}

// Name returns the name for the report.
func (r *Restic) Name() string {
	if r.Server != "" {
		return "restic + rest-server"
	}
	return "restic"
}

// Reset starts with an empty repository.
func (r *Restic) Reset(ctx context.Context, round int) error {
	if err := r.cleanUp(); err != nil {
		return err
	}

	r.roundDir = filepath.Join(r.Dir, strings.ReplaceAll(r.Name(), " ", ""), fmt.Sprint(round))
	if err := os.MkdirAll(r.roundDir, 0o700); err != nil {
		return err
	}

	r.url = filepath.Join(r.roundDir, "repository")
	if r.Bucket != nil {
		r.url = fmt.Sprintf("s3:%s/%s/%d", r.Bucket.Endpoint, r.Bucket.Name, round)
	}

	if r.Server != "" {
		if err := r.serve(ctx); err != nil {
			return err
		}
	}

	_, err := r.run(ctx, "init")
	return err
}

// serve starts a rest-server for the round.
func (r *Restic) serve(ctx context.Context) error {
	addr, err := process.ReserveAddress(ctx)
	if err != nil {
		return err
	}

	r.serverCmd = exec.CommandContext(ctx, r.Server, "--no-auth", "--listen", addr, "--path", r.url)
	r.url = "rest:http://" + addr + "/"
	if err := r.serverCmd.Start(); err != nil {
		return err
	}

	for range 100 {
		c, err := (&net.Dialer{}).DialContext(ctx, "tcp", addr)
		if err == nil {
			return c.Close()
		}
		if err := backoff.Sleep(ctx, 50*time.Millisecond); err != nil {
			return err
		}
	}

	return fmt.Errorf("%s does not listen on %s", r.Server, addr)
}

// cleanUp stops the server of the last round and deletes its repository.
func (r *Restic) cleanUp() error {
	if r.serverCmd != nil {
		var exit *exec.ExitError
		err := errors.Join(r.serverCmd.Process.Signal(syscall.SIGTERM), r.serverCmd.Wait())
		if err != nil && !errors.As(err, &exit) {
			return err
		}

		r.serverCmd = nil
	}

	if r.roundDir == "" {
		return nil
	}

	return os.RemoveAll(r.roundDir)
}

// run runs restic and returns its cost, including that of the server.
func (r *Restic) run(ctx context.Context, args ...string) (Cost, error) {
	flags := []string{"-q", "--repo", r.url, "--cache-dir", filepath.Join(r.roundDir, "cache")}
	if r.Bucket != nil {
		flags = append(flags, "--cacert", r.Bucket.CAFile, "-o", "s3.region="+s3server.Region)
	}

	cmd := exec.CommandContext(ctx, r.Binary, append(flags, args...)...)
	cmd.Dir = r.WorkDir

	cmd.Env = slices.Concat(os.Environ(), keyVariables(r.Bucket), []string{"RESTIC_PASSWORD=measured"})
	before, err := r.serverCPU()
	if err != nil {
		return Cost{}, err
	}

	took, err := runTimed(cmd)
	if err != nil {
		return Cost{}, err
	}

	after, err := r.serverCPU()
	took.CPU += after - before
	return took, err
}

// serverCPU returns the CPU time of the server.
func (r *Restic) serverCPU() (time.Duration, error) {
	if r.serverCmd == nil {
		return 0, nil
	}
	return (&process.Process{PID: r.serverCmd.Process.Pid}).CPU()
}

// Backup backs up the tree.
func (r *Restic) Backup(ctx context.Context) (Cost, error) {
	return r.run(ctx, append([]string{"backup", r.Tree}, r.BackupFlags...)...)
}

// Restore restores the tree to a directory.
func (r *Restic) Restore(ctx context.Context, dir string) (Cost, error) {
	// Restic restores below the full path of the source.
	took, err := r.run(ctx, "restore", "latest", "--target", dir+".whole")
	if err != nil {
		return took, err
	}

	return took, errors.Join(os.Rename(filepath.Join(dir+".whole", r.Tree), dir), os.RemoveAll(dir+".whole"))
}

// Verify reads all data in the repository.
func (r *Restic) Verify(ctx context.Context) (Cost, error) {
	return r.run(ctx, "check", "--read-data")
}
