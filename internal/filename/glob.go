package filename

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// Glob returns the paths below dir that match a pattern, sorted. Unlike [filepath.Glob], it takes dir literally and
// fails at a folder that it can't read, so an empty result means that there is no such file.
func Glob(dir, pattern string) (paths []string, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !IsAbsent(dir, err) {
		return nil, err
	}

	first, rest, deeper := strings.Cut(pattern, string(filepath.Separator))
	for _, e := range entries {
		found := []string{filepath.Join(dir, e.Name())}
		matches, err := filepath.Match(first, e.Name())
		if matches && deeper {
			found, err = Glob(found[0], rest)
		}

		if err != nil {
			return nil, err
		}
		if matches {
			paths = append(paths, found...)
		}
	}

	return paths, nil
}

// IsAbsent reports whether an error of reading a path proves that it doesn't exist. The listing of its parent must
// agree, because a share or a link to an unmounted disk also says "not found".
func IsAbsent(path string, err error) bool {
	parent := filepath.Dir(filepath.Clean(path))
	if !errors.Is(err, fs.ErrNotExist) || parent == path {
		return errors.Is(err, syscall.ENOTDIR)
	}

	entries, err := os.ReadDir(parent)
	if err != nil {
		return IsAbsent(parent, err)
	}

	return !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == filepath.Base(path) })
}
