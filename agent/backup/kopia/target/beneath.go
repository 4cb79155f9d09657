package target

import (
	"errors"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// An os.Root takes two system calls for each element of a path, so a deep tree would cost far more than its size.
// These functions let the kernel resolve many elements at once. They follow no symlink and never leave the target,
// and leave all other cases to the os.Root. Each call begins at the target: an open directory that is kept for later
// calls could be moved out of it.

// openDir opens a directory in the target.
func (t *Target) openDir(rel string) (*os.File, error) {
	return t.openExisting(rel, os.O_RDONLY|unix.O_DIRECTORY)
}

// openExisting opens a path in the target.
func (t *Target) openExisting(rel string, flags int) (*os.File, error) {
	if file, err := t.openBeneath(rel, flags, 0); err == nil {
		return file, nil
	}

	return t.root.OpenFile(rel, flags, 0)
}

// lstat returns the state of a path in the target, without following a symlink at its end.
func (t *Target) lstat(rel string) (os.FileInfo, error) {
	file, err := t.openBeneath(rel, unix.O_PATH|unix.O_NOFOLLOW, 0)
	if errors.Is(err, unix.ENOENT) {
		return nil, &os.PathError{Op: "statat", Path: rel, Err: err}
	}
	if err != nil {
		return t.root.Lstat(rel)
	}
	defer func() { _ = file.Close() }() // it can't be written to

	return file.Stat()
}

// openWithoutMounts opens a directory, or returns nil unless its path is free of symlinks, mounts and subvolumes.
func (t *Target) openWithoutMounts(rel string) *os.File {
	dir, err := t.openBeneath(rel, unix.O_RDONLY|unix.O_DIRECTORY, unix.RESOLVE_NO_XDEV)
	if err != nil {
		return nil
	}

	var top, opened unix.Stat_t
	err = errors.Join(unix.Fstat(int(t.top.Fd()), &top), unix.Fstat(int(dir.Fd()), &opened))
	if err != nil || opened.Dev != top.Dev {
		_ = dir.Close() // it was only read from
		return nil
	}

	return dir
}

// openBeneath opens a path that leads through no symlink. It fails on kernels before 5.6, and in some sandboxes.
func (t *Target) openBeneath(rel string, flags int, resolve uint64) (*os.File, error) {
	how := unix.OpenHow{
		Flags:   uint64(flags | unix.O_CLOEXEC),
		Resolve: unix.RESOLVE_BENEATH | unix.RESOLVE_NO_SYMLINKS | resolve,
	}

	conn, err := t.top.SyscallConn()
	if err != nil {
		return nil, err
	}

	var fd int
	if closed := conn.Control(func(top uintptr) { fd, err = openInPieces(int(top), rel, how) }); closed != nil {
		return nil, closed
	}
	if err != nil {
		return nil, err
	}

	return os.NewFile(uintptr(fd), strings.TrimSuffix(t.dir, "/")+"/"+rel), nil
}

// openInPieces opens a path of any length below a directory.
func openInPieces(dir int, rel string, how unix.OpenHow) (int, error) {
	if len(rel) < unix.PathMax {
		return unix.Openat2(dir, rel, &how)
	}

	cut := strings.LastIndexByte(rel[:unix.PathMax], '/')
	if cut <= 0 {
		return -1, unix.ENAMETOOLONG
	}

	passage := unix.OpenHow{Flags: unix.O_PATH | unix.O_DIRECTORY | unix.O_CLOEXEC, Resolve: how.Resolve}
	between, err := openInPieces(dir, rel[:cut], passage)
	if err != nil {
		return -1, err
	}
	defer func() { _ = unix.Close(between) }() // it can't be written to

	return openInPieces(between, rel[cut+1:], how)
}
