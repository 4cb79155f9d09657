package filename

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// Glob returns the paths below dir that match a pattern, sorted. Unlike [filepath.Glob], it takes dir literally and
// fails at a folder that it can't read, so an empty result means that there is no such file.
func Glob(dir, pattern string) (paths []string, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR) {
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
