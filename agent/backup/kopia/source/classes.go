package source

import (
	"errors"
	"io"
	"path"

	"bcm/agent/backup/kopia/fileclass"
)

// maxOpaqueDirs limits the memory for the directories with new opaque files.
const maxOpaqueDirs = 100_000

// classOf returns the class of a file that was just stored. The sampler has all its data, unless that was read in
// pieces.
func classOf(file openFile, size int64) fileclass.Class {
	if file.sampler != nil && file.sampler.Size() == size {
		return file.sampler.Class()
	}

	class, _ := fileclass.Read(file, size) // the file has become shorter, which its reader reports
	return class
}

// ReadAt implements [io.ReaderAt].
func (f openFile) ReadAt(p []byte, offset int64) (int, error) {
	n := copy(p, readAt(f.fd, offset, len(p)))
	if n < len(p) {
		return n, io.ErrUnexpectedEOF
	}

	return n, nil
}

// sampled returns a writer that also gives the data to the file's sampler.
func (f openFile) sampled(out io.Writer) io.Writer {
	if f.sampler == nil {
		return out
	}

	return io.MultiWriter(out, f.sampler)
}

// noteClass remembers the way to a stored file that may be encrypted.
func (s *reader) noteClass(snapshotPath string, class fileclass.Class) {
	if !class.IsOpaque() {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	if s.opaqueDirs == nil {
		s.opaqueDirs = map[string]bool{}
	}

	dir := path.Dir(path.Join("/", snapshotPath))
	for ; !s.opaqueDirs[dir] && len(s.opaqueDirs) < maxOpaqueDirs; dir = path.Dir(dir) {
		s.opaqueDirs[dir] = true
	}
}

// MayHaveReadOpaqueFile reports whether this node may have stored a file that looks encrypted, in a directory of the
// snapshot or below it.
func (s *Source) MayHaveReadOpaqueFile(dir string) bool {
	dirs := s.reader.opaqueDirs
	return s.IsCommand || dirs[dir] || len(dirs) == maxOpaqueDirs
}

// sampledStream records the class of a command's output when it ends.
type sampledStream struct {
	io.ReadCloser
	sampler fileclass.Sampler
	record  func(fileclass.Class)
}

func (s *sampledStream) Read(p []byte) (int, error) {
	n, err := s.ReadCloser.Read(p)
	_, _ = s.sampler.Write(p[:n]) // it never fails
	if errors.Is(err, io.EOF) {
		s.record(s.sampler.Class())
	}

	return n, err
}
