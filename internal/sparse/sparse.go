package sparse

import (
	"bytes"
	"errors"
	"slices"

	"golang.org/x/sys/unix"
)

// holeSize is the number of zeros that are written as a hole.
const holeSize = 32 << 10

// Writer writes an empty file from its start. It only finds holes within one call of Write, so give it
// blocks of 32 KiB or a multiple.
type Writer struct {
	FD int

	size int64
	end  int64 // of the last data
}

// Write implements [io.Writer].
func (w *Writer) Write(p []byte) (n int, err error) {
	for piece := range slices.Chunk(p, holeSize) {
		if !isHole(piece) {
			if err := writeAt(w.FD, piece, w.size); err != nil {
				return n, err
			}
			w.end = w.size + int64(len(piece))
		}

		n += len(piece)
		w.size += int64(len(piece))
	}

	return n, nil
}

// Finish makes the hole at the end of the file, if there is one.
func (w *Writer) Finish() error {
	if w.end == w.size {
		return nil
	}
	return unix.Ftruncate(w.FD, w.size)
}

func isHole(b []byte) bool {
	return len(b) == holeSize && b[0] == 0 && bytes.Equal(b[:len(b)-1], b[1:])
}

func writeAt(fd int, piece []byte, at int64) error {
	for len(piece) > 0 {
		n, err := unix.Pwrite(fd, piece, at)
		if errors.Is(err, unix.EINTR) {
			continue
		}
		if err != nil {
			return err
		}

		piece, at = piece[n:], at+int64(n)
	}

	return nil
}
