package sparse

import (
	"bytes"
	"io"
	"slices"
)

// HoleSize is the number of zeros that are written as a hole.
const HoleSize = 32 << 10

// File is the part of [os.File] that a [Writer] needs.
type File interface {
	io.WriterAt
	Truncate(size int64) error
}

// Writer writes an empty file from its start. It only finds holes within one call of Write, so give it
// blocks of 32 KiB or a multiple.
type Writer struct {
	File File

	size int64
	end  int64 // of the last data
}

// Write implements [io.Writer].
func (w *Writer) Write(p []byte) (n int, err error) {
	for piece := range slices.Chunk(p, HoleSize) {
		if !isHole(piece) {
			if _, err := w.File.WriteAt(piece, w.size); err != nil {
				return n, err
			}
			w.end = w.size + int64(len(piece))
		}

		n += len(piece)
		w.size += int64(len(piece))
	}

	return n, nil
}

// Skip adds a hole.
func (w *Writer) Skip(length int64) { w.size += length }

// Finish makes the hole at the end of the file, if there is one.
func (w *Writer) Finish() error {
	if w.end == w.size {
		return nil
	}
	return w.File.Truncate(w.size)
}

// DataSize returns how many bytes of a part of a file a [Writer] would store. offset is where the part begins.
func DataSize(part []byte, offset int64) (size int64) {
	for n := HoleSize - int(offset%HoleSize); len(part) > 0; n = HoleSize {
		n = min(n, len(part))
		if !IsZero(part[:n]) {
			size += int64(n)
		}
		part = part[n:]
	}

	return size
}

func isHole(b []byte) bool { return len(b) == HoleSize && IsZero(b) }

// IsZero reports whether some bytes, at least one, are all zeros.
func IsZero(b []byte) bool { return b[0] == 0 && bytes.Equal(b[:len(b)-1], b[1:]) }
