package target

import (
	"errors"
	"fmt"
	"os"
	"path"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/inflight"
)

// ErrFlush says that a file system may have lost any of the data that was written to it.
var ErrFlush = errors.New("can't flush the restored files to the disk")

// disk is a file system that a restore uses.
type disk struct {
	// dir is open from before the first write, because syncfs only reports errors since then.
	dir *os.File
	// syncEach says that syncfs may not reach the server or program behind the file system.
	syncEach bool

	freeBytes, freeFiles atomic.Int64 // at the last flush

	mu  sync.Mutex
	err error // of a flush; the kernel reports it only once
}

// disks has the file systems of a target by their device numbers.
type disks struct {
	mu       sync.Mutex
	byDevice map[uint64]*disk
}

// add returns the file system of an open directory, and includes it in later flushes.
func (all *disks) add(dir *os.File) (*disk, error) {
	var st unix.Stat_t
	if err := unix.Fstat(int(dir.Fd()), &st); err != nil {
		return nil, err
	}

	all.mu.Lock()
	defer all.mu.Unlock()

	if d := all.byDevice[st.Dev]; d != nil {
		return d, nil
	}

	fd, err := unix.FcntlInt(dir.Fd(), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}

	var system unix.Statfs_t
	mayBeFUSE := unix.Fstatfs(fd, &system) != nil || system.Type == unix.FUSE_SUPER_MAGIC
	d := &disk{dir: os.NewFile(uintptr(fd), dir.Name()), syncEach: mayBeFUSE || inflight.IsRemote(fd)}
	d.setFree(&system)

	if all.byDevice == nil {
		all.byDevice = map[uint64]*disk{}
	}

	all.byDevice[st.Dev] = d
	return d, nil
}

func (all *disks) each(do func(*disk) error) (err error) {
	all.mu.Lock()
	defer all.mu.Unlock()

	for _, d := range all.byDevice {
		err = errors.Join(err, do(d))
	}

	return err
}

func (all *disks) close() error { return all.each(func(d *disk) error { return d.dir.Close() }) }

// Flush returns when all changes so far would survive a power cut, on each file system of the target.
func (t *Target) Flush() error { return t.disks.each((*disk).flush) }

func (d *disk) flush() error {
	d.mu.Lock()
	defer d.mu.Unlock()

	if d.err != nil {
		return targetError(d.err)
	}

	fd := int(d.dir.Fd())
	err := unix.Syncfs(fd)
	if err == nil {
		err = fsync(fd) // on some kernels, syncfs succeeds for a file system that has shut down
	}
	if err != nil {
		return targetError(d.fail(err))
	}

	var system unix.Statfs_t
	if unix.Fstatfs(fd, &system) == nil {
		d.setFree(&system)
	}

	return nil
}

func (d *disk) setFree(system *unix.Statfs_t) {
	d.freeBytes.Store(freeOf(system.Blocks, system.Bavail*uint64(system.Bsize)))
	d.freeFiles.Store(freeOf(system.Files, system.Ffree))
}

// sync flushes an open file or directory if a flush of the file system doesn't cover it.
func (d *disk) sync(fd int) error {
	if !d.syncEach {
		return nil
	}

	if err := fsync(fd); err != nil {
		d.mu.Lock()
		defer d.mu.Unlock()

		return d.fail(err)
	}

	return nil
}

// syncDir calls [disk.sync] for an open directory.
func (all *disks) syncDir(dir *os.File) error {
	d, err := all.add(dir)
	if err != nil {
		return err
	}

	return d.sync(int(dir.Fd()))
}

// fail makes all further flushes fail. The caller holds the lock.
func (d *disk) fail(err error) error {
	d.err = fmt.Errorf("%w of %s: %w; check the disk and restore again", ErrFlush, path.Clean(d.dir.Name()), err)
	return d.err
}

// fsync flushes an open file or directory, unless its file system has no such operation.
func fsync(fd int) error {
	for {
		switch err := unix.Fsync(fd); {
		case errors.Is(err, unix.EINVAL), errors.Is(err, errors.ErrUnsupported):
			return nil
		case !errors.Is(err, unix.EINTR):
			return err
		}
	}
}
