package world

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// headerBytes is the size of the header that the file of a blob begins with.
const headerBytes = 64

// Blob names a blob of a repository or of one of its volumes.
type Blob struct{ Namespace, Name string }

// Blobs returns what a storage really has. Its disk must not hang.
func (m *Machine) Blobs() (map[Blob][]byte, error) {
	all := make(map[Blob][]byte)
	if m.InBucket {
		for key, data := range m.world.Bucket.Objects() {
			if parts := strings.Split(key, "/"); parts[0] == "blobs" {
				all[Blob{parts[1], parts[2]}] = data
			}
		}

		return all, nil
	}

	paths, err := m.files(Blob{"*", "*"})
	for _, path := range paths {
		data, err := os.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}

		namespace := filepath.Base(filepath.Dir(filepath.Dir(path)))
		all[Blob{namespace, filepath.Base(path)}] = data[min(len(data), headerBytes):]
	}

	return all, err
}

func (m *Machine) files(b Blob) ([]string, error) {
	return filepath.Glob(filepath.Join(m.StorageDir, "blobs", b.Namespace, "*", b.Name))
}

// Damage changes the content of a blob behind the back of its storage, or removes it if data is nil.
func (m *Machine) Damage(b Blob, data []byte) error {
	if m.InBucket {
		m.world.Bucket.Damage("blobs/"+b.Namespace+"/"+b.Name, data)
		return nil
	}

	paths, err := m.files(b)
	if len(paths) == 0 {
		return errors.Join(err, fs.ErrNotExist)
	}
	if data == nil {
		return os.Remove(paths[0])
	}

	file, err := os.OpenFile(paths[0], os.O_WRONLY, 0)
	if err != nil {
		return err
	}

	_, err = file.WriteAt(data, headerBytes)
	return errors.Join(err, file.Truncate(int64(headerBytes+len(data))), file.Close())
}
