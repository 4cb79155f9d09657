package simulation

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
)

// source is the folder that a task backs up.
type source struct {
	client, task   string // their first names
	shared, direct string // see [world.World.NewShare]
	versions       []tree // all that it has had, oldest first
	copies         int
	keeps          int // the fewest backups that its retention was ever told to keep

	observed int // the version at the last successful look at the backups
}

// tree has the files of a folder by their paths.
type tree map[string]file

type file struct {
	sum  [sha256.Size]byte
	size int
}

func (s *source) newest() int { return len(s.versions) - 1 }

// write stores a file of random bytes, or removes it if the size is 0. Readers see all of it or nothing.
func (s *source) write(r *rand.Rand, name string, size int) error {
	next := maps.Clone(s.versions[s.newest()])
	s.versions = append(s.versions, next)

	path := filepath.Join(s.direct, "files", name)
	if size == 0 {
		delete(next, name)
		return os.RemoveAll(path)
	}

	data := make([]byte, size)
	for i := range data {
		data[i] = byte(r.Uint32())
	}

	next[name] = file{sha256.Sum256(data), size}
	draft := filepath.Join(s.direct, "draft")

	return errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(draft, data, 0o600), os.Rename(draft, path))
}

// change writes a few small files.
func (s *source) change(r *rand.Rand, files int) (err error) {
	for range files {
		err = errors.Join(err, s.write(r, fmt.Sprintf("%d/%d", r.IntN(3), r.IntN(2)), 10_000+r.IntN(30_000)))
	}

	return err
}

func readTree(dir string) (tree, error) {
	t := tree{}
	folder := os.DirFS(dir)

	return t, fs.WalkDir(folder, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}

		data, err := fs.ReadFile(folder, path)
		t[path] = file{sha256.Sum256(data), len(data)}

		return err
	})
}

// wrongFiles returns the paths at which a tree differs from all of some versions.
func (t tree) wrongFiles(versions []tree, mayLackFiles bool) (wrong []string) {
	paths := maps.Clone(t)
	if !mayLackFiles {
		maps.Copy(paths, versions[0])
	}

	for path := range paths {
		if !slices.ContainsFunc(versions, func(v tree) bool { return v[path] == t[path] }) {
			wrong = append(wrong, path)
		}
	}

	return wrong
}
