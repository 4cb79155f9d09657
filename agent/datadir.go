package agent

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"bcm/internal/jsonfile"
)

// WriteFile atomically and durably replaces the file at path. Readers, also after a crash, see
// either the old or the new content.
func WriteFile(path string, data []byte, mode os.FileMode) error {
	return jsonfile.Replace(path, data, mode)
}

// DirLock is an exclusive lock on a data directory. The kernel releases it when the process
// ends, even after a crash.
type DirLock struct{ file *os.File }

// ErrLocked is wrapped by the error of [LockDir] when another process uses the data directory.
var ErrLocked = errors.New("the data directory is in use")

// LockDir creates the directory if needed and locks it. The error wraps [ErrLocked] if another
// process holds the lock.
func LockDir(dir string) (*DirLock, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}

	path := filepath.Join(dir, "lock")
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}

	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		err = errors.Join(err, f.Close())
		if errors.Is(err, syscall.EWOULDBLOCK) {
			return nil, fmt.Errorf("%w by another process: %s; stop that process or use another directory",
				ErrLocked, dir)
		}

		return nil, fmt.Errorf(
			"locking %s: %w; use a directory on a file system with locks, such as that of a local disk",
			path, err)
	}

	return &DirLock{f}, nil
}

// Unlock releases the lock.
func (l *DirLock) Unlock() error { return l.file.Close() }
