package world

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// A storage reads the right bytes of a blob that was damaged behind the cache, until it bypasses that cache or its
// machine stops. The other half of this is agent/storage/disk/simulation.go.

// mediumDir has the files whose bytes on the medium differ from those in the cache.
func (m *Machine) mediumDir() string { return filepath.Join(m.home(), "medium") }

func (m *Machine) mediumFile(info fs.FileInfo) string {
	return filepath.Join(m.mediumDir(), fmt.Sprint(info.Sys().(*syscall.Stat_t).Ino))
}

// DamageBehindCache is like [Machine.Damage] for content of the same size, but the cache hides the change. For a
// bucket, that is the storage's own cache.
func (m *Machine) DamageBehindCache(b Blob, data []byte) error {
	if m.InBucket {
		return m.Damage(b, data)
	}

	path, failure := m.file(b)
	info, err := os.Stat(path)
	if err != nil {
		return errors.Join(failure, err)
	}

	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}

	return errors.Join(os.MkdirAll(m.mediumDir(), 0o700),
		os.WriteFile(m.mediumFile(info), append(content[:headerBytes], data...), 0o600))
}

// readMedium returns what the medium has of a file.
func (m *Machine) readMedium(path string, info fs.FileInfo) ([]byte, error) {
	if content, err := os.ReadFile(m.mediumFile(info)); err == nil {
		return content, nil
	}

	return os.ReadFile(path)
}

// emptyCache does what a reboot does.
func (m *Machine) emptyCache() error {
	if hidden, _ := os.ReadDir(m.mediumDir()); len(hidden) == 0 {
		return nil
	}

	err := filepath.WalkDir(m.direct, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		info, err := entry.Info()
		if err != nil {
			return err
		}

		if _, err := os.Stat(m.mediumFile(info)); err == nil {
			return run("", "dd", "status=none", "conv=notrunc", "if="+m.mediumFile(info), "of="+path)
		}

		return nil
	})

	return errors.Join(err, os.RemoveAll(m.mediumDir()))
}
