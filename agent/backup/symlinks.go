package backup

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// MaxLinks is how many links in a row the kernel follows.
const MaxLinks = 40

// PathOfOpen returns the path of an open file without links, as the kernel knows it.
func PathOfOpen(f *os.File) (string, error) { return os.Readlink(descriptorPath(f)) }

// descriptorPath returns a path that leads to an open file, wherever that file was moved.
func descriptorPath(f *os.File) string { return fmt.Sprint("/proc/self/fd/", f.Fd()) }

// CheckLinksLeadSomewhere returns an error if a link on the way to a directory has lost its target.
func CheckLinksLeadSomewhere(dir string) error {
	for at := dir; at != "/"; at = filepath.Dir(at) {
		_, notLink := os.Readlink(at)
		_, err := os.Stat(at)
		if notLink == nil && errors.Is(err, fs.ErrNotExist) {
			missing, err := ResolveLinks(dir)
			return cmp.Or(err, fmt.Errorf("%s leads through a symlink to %s, which is gone; "+
				"create that folder, or restore into it as a target", dir, missing))
		}
	}

	return nil
}

// ResolveLinks follows the links in a path, also those whose targets don't exist. All rules of restores use it.
func ResolveLinks(path string) (string, error) {
	for range MaxLinks {
		existing, rest, err := SplitExisting(path)
		if err != nil {
			return "", err
		}

		first, behind, _ := strings.Cut(rest, "/")
		switch to, _ := os.Readlink(filepath.Join(existing, first)); {
		case to == "": // it is no link
			return filepath.Join(existing, rest), nil
		case filepath.IsAbs(to):
			path = filepath.Join(to, behind)
		default:
			path = filepath.Join(existing, to, behind)
		}
	}

	return "", &fs.PathError{Op: "open", Path: path, Err: syscall.ELOOP}
}

// SplitExisting returns where the longest part of a path that exists leads, and the rest.
func SplitExisting(path string) (existing, rest string, err error) {
	existing, err = filepath.EvalSymlinks(path)
	isMissing := errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
	if !isMissing || filepath.Dir(path) == path {
		return existing, "", err
	}

	existing, rest, err = SplitExisting(filepath.Dir(path))

	return existing, filepath.Join(rest, filepath.Base(path)), err
}
