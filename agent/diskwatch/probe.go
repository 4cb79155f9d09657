package diskwatch

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// FileName is the name of the file that [Probe] keeps in a directory.
const FileName = "write-test"

var errEmptyDir = errors.New("the directory is empty")

// Probe writes a block to the disk of a directory, and frees it again.
func Probe(dir string) error {
	path := filepath.Join(dir, FileName)
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if errors.Is(err, fs.ErrNotExist) {
		f, err = create(path)
	}
	if err != nil {
		return err
	}

	_, err = f.Write(make([]byte, 4096))
	if err == nil {
		err = f.Sync()
	}
	if err == nil {
		err = f.Truncate(0)
	}

	return errors.Join(err, f.Close())
}

// create creates a file, unless it would be the only one in its directory. An empty directory is
// probably the mount point of a missing disk.
func create(path string) (*os.File, error) {
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	defer dir.Close()

	if _, err := dir.Readdirnames(1); errors.Is(err, io.EOF) {
		return nil, errEmptyDir
	}

	return os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
}

// describe returns the fault that the error of a probe shows, "" if there is none.
func describe(dir string, err error) string {
	errno, isErrno := errors.AsType[syscall.Errno](err)

	switch {
	case err == nil:
		return ""
	case errno == syscall.EROFS:
		return fmt.Sprintf("the disk of %s is read-only", dir)
	case errno == syscall.ENOSPC || errno == syscall.EDQUOT:
		return fmt.Sprintf("the disk of %s is full", dir)
	case errno == syscall.ENOENT || errors.Is(err, errEmptyDir):
		return fmt.Sprintf("the disk of %s is not mounted, or the directory was removed", dir)
	case isErrno:
		err = errno
	}

	return fmt.Sprintf("the disk of %s fails: %v", dir, err)
}
