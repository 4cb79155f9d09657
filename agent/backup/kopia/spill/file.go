package spill

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"

	"bcm/agent/backup"
)

// bufferBytes is the size of the buffers for reading and writing.
const bufferBytes = 32 << 10

// File is a temporary file that only grows. It is created at the first write. Its errors are
// [backup.ErrDisk]. It is not safe for concurrent use, but its readers are independent of it.
type File struct {
	Dir string // empty for the system's directory for temporary files

	file *os.File
	size int64
}

// Extent is a range of bytes in a [File].
type Extent struct{ Offset, Length int64 }

// Append adds the data that write produces. write may ignore the errors of its writer.
func (f *File) Append(write func(*bufio.Writer)) (Extent, error) {
	if err := f.create(); err != nil {
		return Extent{}, diskError(err)
	}

	end := io.NewOffsetWriter(f.file, f.size)
	out := bufio.NewWriterSize(end, bufferBytes)
	write(out)

	if err := out.Flush(); err != nil {
		return Extent{}, diskError(err)
	}

	length, err := end.Seek(0, io.SeekCurrent)
	added := Extent{Offset: f.size, Length: length}
	f.size += length

	return added, diskError(err)
}

func (f *File) create() error {
	if f.file != nil {
		return nil
	}

	file, err := os.CreateTemp(f.Dir, ".bcm-spill-")
	if err != nil {
		return err
	}
	if err := os.Remove(file.Name()); err != nil {
		return errors.Join(err, file.Close())
	}

	f.file = file
	return nil
}

// Reader returns a reader of data that was appended.
func (f *File) Reader(e Extent) *io.SectionReader {
	return io.NewSectionReader(diskReader{f.file}, e.Offset, e.Length)
}

// Close frees the space of the file.
func (f *File) Close() {
	if f.file != nil {
		_ = f.file.Close() // its content is no longer needed
	}
}

// diskReader classifies the errors of a file. Reading beyond the end is one of them.
type diskReader struct{ file *os.File }

func (r diskReader) ReadAt(p []byte, offset int64) (int, error) {
	n, err := r.file.ReadAt(p, offset)
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}

	return n, diskError(err)
}

func diskError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: temporary file: %w", backup.ErrDisk, err)
}
