package target

import (
	"errors"
	"fmt"
	"path/filepath"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/folders"
)

// ErrOwnData is returned for the data directory of a node or a storage. A restore there could
// replace keys, the state of the cluster or stored backups.
var ErrOwnData = errors.New("it is the data of a node of this grid; restore to another folder")

// checkNotOwnData returns an error if a clean, absolute path leads into the data directory of a
// node. The path need not exist.
func checkNotOwnData(path string) error {
	dir, err := backup.ResolveLinks(path)
	if err != nil {
		return err
	}

	for ; dir != "/"; dir = filepath.Dir(dir) {
		if isOwnData(unix.AT_FDCWD, dir) {
			return fmt.Errorf("%s: %w", dir, ErrOwnData)
		}
	}

	return nil
}

// isOwnData reports whether a path relative to an open directory is the data directory of a node.
func isOwnData(dirFD int, path string) bool { return folders.IsOwnData(dirFD, path) }

// holdsOwnData reports whether a directory in the target is the data directory of a node.
func (t *Target) holdsOwnData(rel string) bool {
	dir, err := t.openExisting(filepath.Clean(rel), unix.O_PATH|unix.O_DIRECTORY)
	if err != nil {
		return false
	}
	defer dir.Close()

	return isOwnData(int(dir.Fd()), ".")
}
