package setup

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/host"
	"bcm/internal/remove"
)

// stagingFolder, in the manager's directory, takes the files of a new manager until they are complete. The marker
// tells when they are. So an interruption leaves no half of a manager, and setup never deletes the keys of a real one.
const stagingFolder = "setup-staging"

func stagingDir(manager *host.Service) string {
	return filepath.Join(manager.Config.DataDir, stagingFolder)
}

// stage lets write create the files of a manager in a directory, and saves the marker that it returns.
func stage(manager *host.Service, write func(dir string) (*marker, error)) (*marker, error) {
	_, errBefore := os.Stat(manager.Config.DataDir)
	dir := stagingDir(manager)
	if err := cmp.Or(remove.Tree(dir), os.MkdirAll(dir, 0o700)); err != nil {
		return nil, err
	}

	m, err := write(dir)
	if err == nil {
		return m, m.save()
	}

	err = errors.Join(err, remove.Tree(dir))
	if errors.Is(errBefore, fs.ErrNotExist) {
		err = errors.Join(err, os.Remove(manager.Config.DataDir))
	}

	return nil, err
}

// isStaged reports whether files of the manager wait in the staging folder.
func isStaged(manager *host.Service) bool {
	_, err := os.Stat(stagingDir(manager))
	return err == nil
}

// unstage moves the staged files of a manager into their place.
func unstage(manager *host.Service) error {
	entries, err := os.ReadDir(stagingDir(manager))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}

	for _, e := range entries {
		from, to := filepath.Join(stagingDir(manager), e.Name()), filepath.Join(manager.Config.DataDir, e.Name())
		if err := os.Rename(from, to); err != nil {
			return err
		}
	}

	return cmp.Or(os.Remove(stagingDir(manager)), manager.ReadIdentity())
}

// checkUnused returns an error if the directory of a new manager has files that setup didn't make.
func checkUnused(manager *host.Service) error {
	entries, err := os.ReadDir(manager.Config.DataDir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return usage.Errorf("%v; run the command with sudo", err)
	}

	for _, e := range entries {
		if !slices.Contains([]string{stagingFolder, "lost+found", "lock"}, e.Name()) {
			return usage.Errorf("%s has files that setup didn't make, such as %s. They may have the only keys of "+
				"backups, so setup doesn't overwrite them; move them elsewhere", manager.Config.DataDir, e.Name())
		}
	}

	return nil
}
