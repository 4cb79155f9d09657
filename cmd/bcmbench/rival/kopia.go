package rival

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// Kopia is kopia's own program with a repository on the same disk, in the format that bcm
// uses.
type Kopia struct {
	Binary   string
	Dir      string // for its repositories
	Tree     string // to back up
	roundDir string // directory of the round
}

// Name returns the name for the report.
func (k *Kopia) Name() string { return "kopia" }

// Reset starts with an empty repository.
func (k *Kopia) Reset(ctx context.Context, round int) error {
	if k.roundDir != "" {
		if err := os.RemoveAll(k.roundDir); err != nil {
			return err
		}
	}

	k.roundDir = filepath.Join(k.Dir, "kopia", fmt.Sprint(round))
	if err := os.MkdirAll(k.roundDir, 0o700); err != nil {
		return err
	}
	if _, err := k.run(ctx, "repository", "create", "filesystem", "--path", filepath.Join(k.roundDir, "repository"),
		"--cache-directory", filepath.Join(k.roundDir, "cache"), "--block-hash", "BLAKE3-256-128"); err != nil {
		return err
	}

	_, err := k.run(ctx, "policy", "set", "--global", "--compression", "zstd-fastest")
	return err
}

// run runs kopia and returns its cost.
func (k *Kopia) run(ctx context.Context, args ...string) (Cost, error) {
	flags := []string{
		"--no-progress", "--no-auto-maintenance",
		"--config-file", filepath.Join(k.roundDir, "config"),
		"--log-dir", filepath.Join(k.roundDir, "log"),
	}

	cmd := exec.CommandContext(ctx, k.Binary, append(flags, args...)...)

	cmd.Env = append(os.Environ(), "KOPIA_PASSWORD=measured", "KOPIA_CHECK_FOR_UPDATES=false", "HOME="+k.roundDir)
	return runTimed(cmd)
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
