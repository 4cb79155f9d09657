package rival

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"bcm/internal/test/testenv/s3server"
)

// Kopia is kopia's own program, with repositories in the format that bcm uses.
type Kopia struct{ Setup }

// Name returns the name for the report.
func (k *Kopia) Name() string { return "kopia" }

// Reset starts with an empty repository.
func (k *Kopia) Reset(ctx context.Context, round int) error {
	if err := k.empty(); err != nil {
		return err
	}

	create := slices.Concat([]string{"repository", "create"}, k.location(round),
		[]string{"--cache-directory", filepath.Join(k.Dir, "cache"), "--block-hash", "BLAKE3-256-128"})
	if _, err := k.run(ctx, create...); err != nil {
		return err
	}

	_, err := k.run(ctx, "policy", "set", "--global", "--compression", "zstd-fastest")
	return err
}

// location returns the arguments that say where the repository of a round is.
func (k *Kopia) location(round int) []string {
	if k.Bucket == nil {
		return []string{"filesystem", "--path", filepath.Join(k.Dir, "repository")}
	}

	return []string{
		"s3", "--endpoint", strings.TrimPrefix(k.Bucket.Endpoint, "https://"), "--root-ca-pem-path", k.Bucket.CAFile,
		"--region", s3server.Region, "--bucket", k.Bucket.Name, "--prefix", fmt.Sprintf("%d/", round),
	}
}

// run runs kopia and returns its cost.
func (k *Kopia) run(ctx context.Context, args ...string) (Cost, error) {
	flags := []string{
		"--no-progress", "--no-auto-maintenance",
		"--config-file", filepath.Join(k.Dir, "config"),
		"--log-dir", filepath.Join(k.Dir, "log"),
	}

	return k.runTimed(ctx, append(flags, args...),
		"KOPIA_PASSWORD=measured", "KOPIA_CHECK_FOR_UPDATES=false", "HOME="+k.Dir)
}

// Backup backs up the tree.
func (k *Kopia) Backup(ctx context.Context) (Cost, error) {
	return k.run(ctx, "snapshot", "create", k.Tree)
}

// Restore restores the tree to a directory.
func (k *Kopia) Restore(ctx context.Context, dir string) (Cost, error) {
	return k.run(ctx, "restore", k.Tree, dir, "--snapshot-time", "latest")
}

// Verify reads all data in the repository.
func (k *Kopia) Verify(ctx context.Context) (Cost, error) {
	return k.run(ctx, "snapshot", "verify", "--verify-files-percent", "100")
}
