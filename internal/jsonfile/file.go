package jsonfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
)

// ErrNewer is wrapped when a newer version of bcm wrote a file.
var ErrNewer = errors.New("it was written by a newer version of bcm")

// File is a JSON file that contains a T, which must be a struct.
type File[T any] struct {
	Path   string
	Mode   os.FileMode
	Format int // newest format that this program supports
}

const formatKey = "format"

// Read returns the content of the file. The error wraps [fs.ErrNotExist] if the file does not
// exist, and [ErrNewer] if its format is too new.
func (f File[T]) Read() (T, error) {
	data, err := os.ReadFile(f.Path)
	if err != nil {
		var none T
		return none, err
	}

	return f.Decode(data)
}

// Decode is like [File.Read], for content that was read from elsewhere.
func (f File[T]) Decode(data []byte) (T, error) {
	var v T
	if err := f.check(data); err != nil {
		return v, err
	}
	if err := json.Unmarshal(data, &v); err != nil {
		return v, f.damagedError(err)
	}

	return v, nil
}

// check returns an error if data is not a JSON object or has a newer format.
func (f File[T]) check(data []byte) error {
	var head struct {
		Format int `json:"format"` // files of the first versions have none
	}
	if err := json.Unmarshal(data, &head); err != nil {
		return f.damagedError(err)
	}
	if head.Format > f.Format {
		return fmt.Errorf("%s: %w (it has format %d, this version supports up to %d); install that version",
			f.Path, ErrNewer, head.Format, f.Format)
	}

	return nil
}

func (f File[T]) damagedError(err error) error {
	return fmt.Errorf("%s is damaged: %w; restore it from a copy", f.Path, err)
}

// Write replaces the content of the file durably. It keeps the keys that T does not define. If
// v has no field for the format, Write sets it to [File.Format].
func (f File[T]) Write(v T) error {
	old, err := os.ReadFile(f.Path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	if err == nil {
		if err := f.check(old); err != nil {
			return err
		}
	}

	data, err := merge(v, old, f.Format)
	if err != nil {
		return fmt.Errorf("%s: %w", f.Path, err)
	}

	return Replace(f.Path, data, f.Mode)
}

// Replace replaces the file at path durably and atomically: readers find either the old or the new
// content, also after a crash.
func Replace(path string, data []byte, mode os.FileMode) error {
	return writeWhole(path, data, mode, os.Rename)
}

// Create is like [Replace], but fails with [fs.ErrExist] if the file exists.
func Create(path string, data []byte, mode os.FileMode) error {
	return writeWhole(path, data, mode, func(temporary, path string) error {
		// The empty file claims the name. A link would do that in one step, but USB sticks have no links.
		f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, mode)
		if err != nil {
			return err
		}
		return errors.Join(f.Close(), os.Rename(temporary, path))
	})
}

func writeWhole(path string, data []byte, mode os.FileMode, rename func(temporary, path string) error) error {
	dir := filepath.Dir(path)
	f, err := os.CreateTemp(dir, "."+filepath.Base(path)+"-*")
	if err != nil {
		return err
	}

	_, err = f.Write(data)
	err = errors.Join(err, f.Chmod(mode), f.Sync(), f.Close())
	if err == nil {
		err = rename(f.Name(), path)
	}

	if err != nil {
		if removeErr := os.Remove(f.Name()); !errors.Is(removeErr, fs.ErrNotExist) {
			err = errors.Join(err, removeErr)
		}
		return err
	}

	if runtime.GOOS == "windows" { // it can't flush a folder
		return nil
	}

	d, err := os.Open(dir)
	if err != nil {
		return err
	}

	return errors.Join(d.Sync(), d.Close())
}
