package target

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/attributes"
)

// copySize is the number of bytes written at once.
const copySize = 256 << 10

// Worker writes files one at a time. It keeps a buffer and the last used directory: the next file
// is usually in the same directory, and opening that again costs several system calls.
type Worker struct {
	buf         []byte
	target      *Target
	rel         string
	dir         *os.File // nil before the first file
	disk        *disk
	inheritsACL bool // new files get an access control list from the directory
}

// NewWorker returns a worker. The caller must close it.
func NewWorker() *Worker { return &Worker{buf: make([]byte, copySize)} }

// open returns the file descriptor of a directory in the target.
func (w *Worker) open(t *Target, rel string) (int, error) {
	if w.dir != nil && w.target == t && w.rel == rel {
		return int(w.dir.Fd()), nil
	}
	if err := w.Close(); err != nil {
		return -1, err
	}

	dir, err := t.openDir(rel)
	if err != nil {
		return -1, err
	}

	if w.disk, err = t.disks.add(dir); err != nil {
		return -1, errors.Join(err, dir.Close())
	}

	w.target = t
	w.rel = rel
	w.dir = dir
	n, err := unix.Fgetxattr(int(dir.Fd()), attributes.DefaultACL, nil)
	w.inheritsACL = n > 0 && err == nil

	return int(dir.Fd()), nil
}

// Close closes the last used directory.
func (w *Worker) Close() error {
	if w.dir == nil {
		return nil
	}

	err := w.dir.Close()
	w.dir = nil
	return err
}
