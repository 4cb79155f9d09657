package disk

import (
	"errors"
	"io"
	"io/fs"
	"os"
)

// OpenFile opens a file for reading. If it is a blob's file, the reader skips the header.
func OpenFile(path string) (io.ReadCloser, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}

	info, err := f.Stat()
	if err == nil && info.IsDir() {
		err = &fs.PathError{
			Op:   "read",
			Path: path,
			Err:  errors.New("is a directory"),
		}
	}

	if err == nil {
		begin := make([]byte, len(headerMagic))
		_, errRead := io.ReadFull(f, begin)
		if errRead != nil || [8]byte(begin) != headerMagic {
			_, err = f.Seek(0, io.SeekStart)
		} else if _, err = f.Seek(0, io.SeekStart); err == nil {
			_, err = readHeader(f, info.Size())
		}
	}

	if err != nil {
		return nil, errors.Join(err, f.Close())
	}

	return f, nil
}
