package sparse

import (
	"errors"

	"golang.org/x/sys/unix"
)

// Descriptor is a [File] without the system calls that it takes to make an [os.File].
type Descriptor int

// Truncate sets the size of the file.
func (d Descriptor) Truncate(size int64) error { return unix.Ftruncate(int(d), size) }

// WriteAt implements [io.WriterAt].
func (d Descriptor) WriteAt(p []byte, at int64) (written int, _ error) {
	for written < len(p) {
		n, err := unix.Pwrite(int(d), p[written:], at+int64(written))
		if errors.Is(err, unix.EINTR) {
			continue
		}
		if err != nil {
			return written, err
		}

		written += n
	}

	return written, nil
}
