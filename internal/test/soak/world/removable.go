package world

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// AddRemovable adds a storage that is off, and whose disk is away. All removable disks share one mount point.
func (w *World) AddRemovable(name string) (*Machine, error) {
	m, err := w.Add(name, Storage, false)
	err = errors.Join(err, m.UnmountDisk())
	m.IsRemovable, m.StorageDir = true, filepath.Join(w.Root, "swap")

	return m, errors.Join(err, os.MkdirAll(m.StorageDir, 0o700))
}

// MountDisk mounts the disk of a removable storage.
func (m *Machine) MountDisk() error {
	return syscall.Mount(m.direct, m.StorageDir, "", syscall.MS_BIND, "")
}

// UnmountDisk fails while a process has an open file on the disk.
func (m *Machine) UnmountDisk() error { return syscall.Unmount(m.StorageDir, 0) }

// PullDiskAfter lets a storage open a number of files on its mounted disk. It then closes the channel, and all further
// openings fail, as on a disk that was unplugged. detach removes the mount, even with open files.
func (m *Machine) PullDiskAfter(files int) (pulled <-chan struct{}, detach func() error, err error) {
	failing := make(chan struct{})
	report := sync.OnceFunc(func() { close(failing) })

	stop, err := answerOpenings(m.StorageDir, 0, func(o opening) uint32 {
		path, _ := os.Readlink(fmt.Sprint("/proc/self/fd/", o.Fd)) // the descriptor is open
		if !strings.HasSuffix(path, "id") {                        // other storages read the ids of the disk too
			files--
		}
		if files >= 0 {
			return unix.FAN_ALLOW
		}

		report()
		return unix.FAN_DENY
	})

	return failing, func() error { return errors.Join(unmounter(m.StorageDir)(), stop()) }, err
}
