package disk

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"bcm/agent/backup/workload"
)

// claimed says why the kernel refuses to open a device exclusively.
const claimed = "it is mounted, is part of another device, or is held by a program"

// device is an open block device. It implements [workload.Image].
type device struct {
	*os.File
	size int64
	info string // its folder in /sys
}

func open(name string, flags int) (*device, error) {
	if _, err := os.Stat(name); err != nil {
		return nil, fmt.Errorf("%w; lsblk --paths lists the disks of the node", err)
	}

	number := numberOf(name)
	if number == "" {
		return nil, fmt.Errorf("%s is not a block device; files and folders need --path or --target", name)
	}

	f, err := os.OpenFile(name, flags, 0)
	if errors.Is(err, fs.ErrPermission) {
		return nil, fmt.Errorf("%w; run the agent as root, or for backups in the group disk", err)
	}
	if err != nil {
		return nil, err
	}

	size, err := f.Seek(0, io.SeekEnd)
	if err == nil && size == 0 {
		err = fmt.Errorf("%s has no medium: its size is 0", name)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}

	return &device{f, size, "/sys/dev/block/" + number}, nil
}

// numberOf returns the number of a block device, such as 8:16, or "" for anything else.
func numberOf(name string) string {
	if id := idOf(name); !strings.Contains(id, "/") {
		return id
	}
	return ""
}

// idOf is like [numberOf], but gives a regular file the number of its file system and its inode, such as 8:1/12.
func idOf(name string) string {
	var st unix.Statx_t
	const flags = unix.AT_STATX_DONT_SYNC // a dead share would hang
	if unix.Statx(unix.AT_FDCWD, name, flags, unix.STATX_TYPE|unix.STATX_INO, &st) != nil {
		return ""
	}

	switch st.Mode & unix.S_IFMT {
	case unix.S_IFBLK:
		return fmt.Sprint(st.Rdev_major, ":", st.Rdev_minor)
	case unix.S_IFREG:
		return fmt.Sprint(st.Dev_major, ":", st.Dev_minor, "/", st.Ino)
	}

	return ""
}

func (d *device) Size() int64 { return d.size }

func (d *device) ExtentAt(int64) (workload.Extent, error) { return workload.Extent{End: d.size}, nil }

// ReadAt keeps the disk from displacing other data in the page cache.
func (d *device) ReadAt(p []byte, offset int64) (int, error) {
	n, err := d.File.ReadAt(p, offset)
	if err != nil {
		return n, fmt.Errorf("at byte %d: %w", offset+int64(n), err)
	}

	_ = unix.Fadvise(int(d.Fd()), offset, int64(n), unix.FADV_DONTNEED) // it is only a hint
	return n, nil
}

// writeCount changes when sectors are written or discarded.
func (d *device) writeCount() string {
	const written, discarded = 6, 13 // see the kernel's Documentation/block/stat.rst

	_ = d.Sync() // writes in the cache aren't counted yet; a read-only device has none
	if fields := strings.Fields(readText(d.info + "/stat")); len(fields) > discarded {
		return fields[written] + " " + fields[discarded]
	}

	return ""
}

func glob(pattern string) []string {
	found, _ := filepath.Glob(pattern) // the patterns are valid
	return found
}

// readText returns a file of the kernel, "" if there is none.
func readText(name string) string {
	text, _ := os.ReadFile(name)
	return strings.TrimSpace(string(text))
}
