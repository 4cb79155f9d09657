package disk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// makeDir durably creates a shard and its parents.
func makeDir(dir string) error {
	if _, err := os.Stat(dir); err == nil {
		return nil
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("storage: %w", err)
	}

	ns := filepath.Dir(dir)
	return errors.Join(syncDir(ns), syncDir(filepath.Dir(ns)))
}

// syncDir makes the changes of a directory's entries durable.
func syncDir(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return fmt.Errorf("storage: %w", err)
	}
	return errors.Join(f.Sync(), f.Close())
}

// ignoreMissing returns err unless it says that a file does not exist.
func ignoreMissing(err error) error {
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return err
}

// readDir returns the entries of a folder, as far as they can be read. A missing folder has none.
func (s *Store) readDir(dir string) ([]os.DirEntry, error) {
	entries, err := os.ReadDir(dir)
	if isUnreadable(err) {
		s.log.Warn("could not list a folder", "error", err)
	} else if ignoreMissing(err) != nil {
		return nil, fmt.Errorf("storage: %w", err)
	}

	return entries, nil
}
