package disk

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"bcm/internal/remove"
)

// setAside frees the path of a damaged file or folder, and deletes nothing. The entry stays in its folder,
// because moving a folder elsewhere needs its first sector.
func (s *Store) setAside(path string, why error) error {
	if err := probeDisk(s.dir); err != nil {
		return err
	}

	to := fmt.Sprintf("%s~%d", path, time.Now().UnixNano())
	s.log.Error("setting a damaged file or folder aside", "path", to, "error", why)

	return os.Rename(path, to)
}

// readRegular is like [os.ReadFile], for regular files only.
func readRegular(path string) ([]byte, error) {
	f, err := openRegular(path)
	if err != nil {
		return nil, err
	}

	data, err := io.ReadAll(f)
	return data, errors.Join(err, f.Close())
}

// renewRecords replaces the store's small files with empty ones if they can't be read. Their readers
// cope with that.
func (s *Store) renewRecords() error {
	for _, name := range []string{"format", "mark", "clock", "samples"} {
		path := filepath.Join(s.dir, name)
		if _, err := readRegular(path); isDamage(err) {
			if err = s.setAside(path, err); err == nil {
				err = os.WriteFile(path, nil, 0o600)
			}
			if err != nil {
				return fmt.Errorf("storage: %w", err)
			}
		}
	}

	return nil
}

// ensureDir creates a folder below the store's directory, and sets files aside that are in its way.
func (s *Store) ensureDir(dir string) error {
	for _, path := range []string{filepath.Dir(dir), dir} {
		info, err := os.Stat(path)
		if err == nil && !info.IsDir() {
			if err := s.setAside(path, errors.New("not a folder")); err != nil {
				return err
			}
		}
	}

	return os.MkdirAll(dir, 0o700)
}

// renewFolder replaces the damaged folder that keeps a blob from being stored: its shard, or else its
// namespace. The new folder gets the files that can still be reached, and the other blobs become lost.
func (s *Store) renewFolder(ns, name string) error {
	unlock := s.lockAllCommits()
	defer unlock()

	dir := s.shard(ns, name)
	if _, err := os.Lstat(dir); isDamage(err) {
		dir = filepath.Dir(dir)
	}

	_, errList := os.ReadDir(dir)
	_, errFile := os.Lstat(s.path(ns, name))
	why := errors.Join(errList, errFile)
	if !isDamage(why) {
		return nil
	}

	next := dir + "~new"
	if err := s.linkBlobs(ns, dir, next); err != nil {
		return errors.Join(err, remove.Tree(next))
	}
	if err := s.setAside(dir, why); err != nil {
		return errors.Join(err, remove.Tree(next))
	}

	return errors.Join(os.Rename(next, dir), syncDir(filepath.Dir(dir)))
}

// linkBlobs durably creates a folder with links to the blobs' files that can be reached in another.
func (s *Store) linkBlobs(ns, from, to string) error {
	if err := errors.Join(remove.Tree(to), makeDir(to)); err != nil {
		return err
	}

	names, dirs := s.Lost(ns), map[string]bool{}
	for _, info := range s.list(ns, "", time.Time{}) {
		names = append(names, info.Name)
	}

	for _, name := range names {
		rest, inside := strings.CutPrefix(s.path(ns, name), from)
		if !inside {
			continue
		}

		dir := filepath.Dir(to + rest)
		dirs[dir] = true
		if err := makeDir(dir); err != nil {
			return err
		}

		err := os.Link(from+rest, to+rest)
		if ignoreMissing(err) != nil && !isDamage(err) {
			return err
		}
		if err != nil {
			s.mu.Lock()
			s.setLostLocked(ns, name, reasonMissing)
			s.mu.Unlock()
		}
	}

	var err error
	for dir := range dirs {
		err = errors.Join(err, syncDir(dir))
	}

	return err
}
