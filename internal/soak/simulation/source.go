package simulation

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"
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

	path := s.path(name)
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

// swapFolders gives two folders each other's names.
func (s *source) swapFolders(r *rand.Rand) error {
	first := r.IntN(3)
	a, b := fmt.Sprint(first, "/"), fmt.Sprint((first+1)%3, "/")

	err := unix.Renameat2(unix.AT_FDCWD, s.path(a), unix.AT_FDCWD, s.path(b), unix.RENAME_EXCHANGE)
	if err != nil {
		return err
	}

	next, swap := tree{}, strings.NewReplacer(a, b, b, a)
	for name, f := range s.versions[s.newest()] {
		next[swap.Replace(name)] = f
	}

	s.versions = append(s.versions, next)
	return nil
}

// renumber gives all files other inode numbers, as some servers do after a restart.
func (s *source) renumber(*rand.Rand) error {
	const script = `cd "$0"; cp -a files copy
		find copy -type f -printf '%P\n' | xargs -I@ mv copy/@ files/@; rm -r copy`

	return exec.CommandContext(context.Background(), "sh", "-ec", script, s.direct).Run()
}

// changeUnnoticeably gives a file other content with the same size and time of modification.
func (s *source) changeUnnoticeably(r *rand.Rand) error {
	name := pick(r, slices.Sorted(maps.Keys(s.versions[s.newest()])))
	before, err := os.Stat(s.path(name))
	if err != nil {
		return err
	}

	return errors.Join(s.write(r, name, int(before.Size())), os.Chtimes(s.path(name), time.Time{}, before.ModTime()))
}

func (s *source) path(name string) string { return filepath.Join(s.direct, "files", name) }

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
