package world

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// Reserve is the space that each storage keeps free. It is small, so that its disk can be.
const Reserve = 1 << 20

// Fill leaves no space on the disk of a directory, until repair is called.
func Fill(dir string) (repair func() error, err error) { return Resize(dir, 0) }

// Resize gives the disk of a directory the size at which so many bytes are free, until undo is called.
func Resize(dir string, free int64) (undo func() error, err error) {
	resize := func(blocks uint64) error {
		return syscall.Mount("", dir, "", syscall.MS_REMOUNT, fmt.Sprint("nr_blocks=", max(1, blocks)))
	}

	var disk syscall.Statfs_t
	for range 100 { // its files may grow meanwhile
		if err = syscall.Statfs(dir, &disk); err != nil {
			break
		}
		if err = resize(disk.Blocks - disk.Bfree + uint64(free/disk.Bsize)); err == nil {
			break
		}
	}

	return func() error { return resize(disk.Blocks) }, err
}

// SetDiskSpace resizes the disk of a storage that is off, as if it had always had that size. The storage would
// otherwise take the change for a trend.
func (m *Machine) SetDiskSpace(free int64) error {
	_, err := Resize(m.StorageDir, free)
	return errors.Join(err, os.RemoveAll(filepath.Join(m.StorageDir, "samples")))
}

// Occupy lets another program fill a small disk until so many bytes are left. Its file goes when repair is called.
func Occupy(dir string, left int64) (repair func() error, err error) {
	file, err := os.CreateTemp(dir, "foreign")
	if err != nil {
		return nil, err
	}

	err = os.Remove(file.Name()) // the storage must not find it in its directory
	for err == nil {
		var disk syscall.Statfs_t
		err = syscall.Statfs(dir, &disk)
		if err != nil || int64(disk.Bavail)*disk.Bsize <= left {
			break
		}

		_, err = file.Write(make([]byte, disk.Bsize))
	}
	if errors.Is(err, syscall.ENOSPC) {
		err = nil
	}

	return file.Close, err
}
