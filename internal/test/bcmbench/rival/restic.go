package rival

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"bcm/internal/test/testenv/s3server"
)

// Restic is the program restic.
type Restic struct {
	Setup
	Reads      int    // files that a backup reads at once; 0 for the default
	Server     string // host:port of a REST server; "" for none
	repository string
}

// Name returns the name for the report.
func (r *Restic) Name() string { return "restic" }

// Reset starts with an empty repository.
func (r *Restic) Reset(ctx context.Context, round int) error {
	if err := r.empty(); err != nil {
		return err
	}

	r.repository = filepath.Join(r.Dir, "repository")
	if r.Server != "" {
		r.repository = fmt.Sprintf("rest:http://%s/%d", r.Server, round)
	}
	if r.Bucket != nil {
		r.repository = fmt.Sprintf("s3:%s/%s/%d", r.Bucket.Endpoint, r.Bucket.Name, round)
	}

	_, err := r.run(ctx, "init")
	return err
}

// run runs restic and returns its cost.
func (r *Restic) run(ctx context.Context, args ...string) (Cost, error) {
	flags := []string{"-q", "--repo", r.repository, "--cache-dir", filepath.Join(r.Dir, "cache")}
	if r.Bucket != nil {
		flags = append(flags, "--cacert", r.Bucket.CAFile, "-o", "s3.region="+s3server.Region)
	}

	return r.runTimed(ctx, append(flags, args...), "RESTIC_PASSWORD=measured")
}

// Backup backs up the tree.
func (r *Restic) Backup(ctx context.Context) (Cost, error) {
	if r.Reads > 0 {
		return r.run(ctx, "backup", r.Tree, fmt.Sprint(readsFlag, "=", r.Reads))
	}
	return r.run(ctx, "backup", r.Tree)
}

const readsFlag = "--read-concurrency"

// CanSetReads reports whether this version of restic can do what [Restic.Reads] asks for.
func (r *Restic) CanSetReads(ctx context.Context) bool {
	help, err := exec.CommandContext(ctx, r.Binary, "backup", "--help").Output()
	return err == nil && strings.Contains(string(help), readsFlag)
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

// Dump reads a file, or an archive of a folder.
func (r *Restic) Dump(ctx context.Context, path string) (Cost, error) {
	return r.run(ctx, "dump", "latest", path)
}

// MountCommand returns the command line that mounts the repository.
func (r *Restic) MountCommand(dir string) []string {
	return []string{
		"env", "RESTIC_PASSWORD=measured",
		r.Binary, "--no-lock", "--repo", r.repository, "--cache-dir", filepath.Join(r.Dir, "cache"), "mount", dir,
	}
}

// Verify reads all data in the repository.
func (r *Restic) Verify(ctx context.Context) (Cost, error) {
	return r.run(ctx, "check", "--read-data")
}
