package target

import (
	"errors"
	"path"

	"golang.org/x/sys/unix"
)

var errUsedByGuest = errors.New("QEMU has the existing image open; stop its machine or its qemu-nbd first")

// checkNoGuest keeps a restore from replacing an image in use, whose guest would go on writing to a deleted file.
func checkNoGuest(dir int, f *File) error {
	const smallestImage = 64 << 10
	const firstLock, locks = 100, 200 // the bytes that QEMU locks

	var st unix.Stat_t
	name := path.Base(f.Path)
	if !f.Replaces || unix.Fstatat(dir, name, &st, unix.AT_SYMLINK_NOFOLLOW) != nil {
		return nil
	}
	if st.Mode&unix.S_IFMT != unix.S_IFREG || st.Size < smallestImage {
		return nil
	}

	fd, err := unix.Openat(dir, name, unix.O_RDONLY|unix.O_CLOEXEC|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil //nolint:nilerr // a file may be replaced without the right to read it
	}
	defer unix.Close(fd) //nolint:errcheck // it was only read

	lock := unix.Flock_t{Type: unix.F_WRLCK, Start: firstLock, Len: locks}
	isLocked := unix.FcntlFlock(uintptr(fd), unix.F_OFD_GETLK, &lock) == nil && lock.Type != unix.F_UNLCK
	if isLocked && lock.Start >= firstLock {
		return targetError(errUsedByGuest)
	}

	return nil
}
