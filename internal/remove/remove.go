package remove

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"

	"golang.org/x/sys/unix"
)

// passes is how often a folder is emptied. A killed process may still finish a write.
const passes = 3

// Tree removes a file, a link, or a folder with its content, if it exists. Mounts stay untouched, and cause EBUSY.
func Tree(path string) error { return removeAt(unix.AT_FDCWD, filepath.Clean(path), path) }

// TreeIn is [Tree] for a path in a root.
func TreeIn(root *os.Root, path string) error {
	parent, err := root.OpenFile(filepath.Dir(path), unix.O_DIRECTORY, 0)
	if err != nil {
		return ignoreMissing(err)
	}

	return errors.Join(removeAt(int(parent.Fd()), filepath.Base(path), path), parent.Close())
}

// Leftovers removes the trees in a folder whose names match, and returns their number.
func Leftovers(dir string, names *regexp.Regexp) (removed int, err error) {
	entries, err := os.ReadDir(dir)
	err = ignoreMissing(err)

	for _, e := range entries {
		if !names.MatchString(e.Name()) {
			continue
		}

		failure := Tree(filepath.Join(dir, e.Name()))
		if err = errors.Join(err, failure); failure == nil {
			removed++
		}
	}

	return removed, err
}

// removeAt enters a folder only if the kernel calls it not empty. The kernel calls a mount point busy instead, even
// that of a bind mount, which has the device number of its parent. path is for messages.
func removeAt(parent int, name, path string) error {
	err := unlink(parent, name)
	for range passes {
		if !errors.Is(err, fs.ErrExist) { // includes ENOTEMPTY
			break
		}
		if err := removeContent(parent, name, path); err != nil {
			return err
		}

		err = unlink(parent, name)
	}

	return pathError(path, err)
}

// unlink removes a file or an empty folder.
func unlink(parent int, name string) error {
	return uninterrupted(func() error {
		err := unix.Unlinkat(parent, name, 0)
		if errors.Is(err, unix.EISDIR) {
			return unix.Unlinkat(parent, name, unix.AT_REMOVEDIR)
		}
		return err
	})
}

// removeContent removes as much as it can, and returns the first error.
func removeContent(parent int, name, path string) error {
	if os.Geteuid() != 0 { // restored folders may be read-only
		_ = unix.Fchmodat(parent, name, 0o700, 0) // if it was needed, the next steps fail
	}

	var fd int
	err := uninterrupted(func() (err error) {
		fd, err = unix.Openat(parent, name, unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
		return err
	})
	if err != nil {
		return pathError(path, err)
	}

	dir := os.NewFile(uintptr(fd), path)
	names, err := dir.Readdirnames(0)
	err = ignoreMissing(err)
	for _, name := range names {
		err = cmp.Or(err, removeAt(fd, name, path+"/"+name))
	}

	return errors.Join(err, dir.Close())
}

// uninterrupted repeats a call that a signal has interrupted, as happens on SMB and FUSE.
func uninterrupted(call func() error) error {
	for {
		if err := call(); !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}

func pathError(path string, err error) error {
	if ignoreMissing(err) == nil {
		return nil
	}
	return &fs.PathError{Op: "remove", Path: path, Err: err}
}

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
