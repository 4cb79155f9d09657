package attributes

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// xattrs reads the extended attributes of a file. They include access control lists, file
// capabilities and security labels.
type xattrs struct {
	list func(to []byte) (int, error)
	get  func(name string, to []byte) (int, error)
}

// xattrsByFD reads the attributes of an open file.
func xattrsByFD(fd int) xattrs {
	return xattrs{
		func(to []byte) (int, error) { return unix.Flistxattr(fd, to) },
		func(name string, to []byte) (int, error) { return unix.Fgetxattr(fd, name, to) },
	}
}

// xattrsByPath reads the attributes of a file by its path. It doesn't follow links.
func xattrsByPath(path string) xattrs {
	return xattrs{
		func(to []byte) (int, error) { return unix.Llistxattr(path, to) },
		func(name string, to []byte) (int, error) { return unix.Lgetxattr(path, name, to) },
	}
}

// Xattrs returns all extended attributes of an open file, or nil if there are none.
func Xattrs(fd int) (map[string][]byte, error) { return xattrsByFD(fd).all() }

// all returns all attributes, or nil if there are none.
func (x xattrs) all() (map[string][]byte, error) {
	names, err := readGrowing(x.list)
	none := err == nil && len(names) == 0
	if none || errors.Is(err, unix.ENOTSUP) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("extended attributes: %w", err)
	}

	found := map[string][]byte{}
	for name := range strings.SplitSeq(strings.TrimSuffix(string(names), "\x00"), "\x00") {
		if isRawACL(name) {
			continue
		}

		value, err := readGrowing(func(to []byte) (int, error) { return x.get(name, to) })
		if errors.Is(err, unix.ENODATA) && !x.mayList(name) {
			continue // removed in the meantime
		}
		if err != nil {
			return found, fmt.Errorf("extended attribute %s: %w", name, err)
		}

		found[name] = value
	}

	return found, nil
}

// mayList reports whether an attribute is still listed, or whether that is unknown.
func (x xattrs) mayList(name string) bool {
	names, err := readGrowing(x.list)
	return err != nil || slices.Contains(strings.Split(string(names), "\x00"), name)
}

// readGrowing calls a function that fills a buffer, and repeats it with larger ones until the data
// fits.
func readGrowing(fill func(to []byte) (int, error)) ([]byte, error) {
	var first [256]byte
	buf := first[:]
	for {
		n, err := fill(buf)
		if err == nil {
			return append([]byte(nil), buf[:n]...), nil
		}
		if !errors.Is(err, unix.ERANGE) || len(buf) >= 1<<20 {
			return nil, err
		}

		buf = make([]byte, 16*len(buf))
	}
}

// IsUnsupported reports whether an attribute couldn't be set because the file system doesn't
// support it or this process may not set it.
func IsUnsupported(err error) bool {
	for _, e := range []error{
		unix.ENOTSUP, unix.EPERM, unix.EACCES, unix.EINVAL, unix.ENOSYS, unix.ENOSPC, unix.E2BIG,
	} {
		if errors.Is(err, e) {
			return true
		}
	}

	return false
}
