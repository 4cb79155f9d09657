package credential

import (
	"bufio"
	"bytes"
	"errors"
	"io"
)

// ErrFound is returned in place of content that has a credential.
var ErrFound = errors.New("it contains a credential of bcm, which only users with the right cluster:write may get")

const (
	// wholeFileLimit is the size up to which a file is checked before its first byte is handed out.
	wholeFileLimit = 4 << 20
	windowSize     = 256 << 10
)

// Reader hands out the content of a file, but no byte of a credential in it.
type Reader struct {
	window  *bufio.Reader
	checked int // the bytes at the start of the window that may be handed out
}

// Guard returns a reader for the content of a file. It returns [ErrFound] at once for a small file. For a large one,
// reading returns it shortly before the credential.
func Guard(name string, size int64, content io.Reader) (*Reader, error) {
	if size > wholeFileLimit {
		return &Reader{window: bufio.NewReaderSize(content, windowSize)}, nil
	}

	r := &Reader{window: bufio.NewReaderSize(content, int(size)+maxLength+1)}
	data, err := r.check()
	switch {
	case err != nil && !errors.Is(err, io.EOF):
		return nil, err
	case isFirstPassword(name, data):
		return nil, ErrFound
	}

	return r, nil
}

// check fills the window and examines it. Its end waits for the next window, because a credential may begin there.
func (r *Reader) check() ([]byte, error) {
	data, err := r.window.Peek(r.window.Size())
	if isIn(data) {
		return nil, ErrFound
	}

	r.checked = max(0, len(data)-maxLength)
	if errors.Is(err, io.EOF) {
		r.checked = len(data)
	}

	return data, err
}

// Read implements [io.Reader].
func (r *Reader) Read(p []byte) (int, error) {
	if r.checked == 0 {
		if _, err := r.check(); r.checked == 0 {
			return 0, err
		}
	}

	n, err := r.window.Read(p[:min(len(p), r.checked)])
	r.checked -= n

	return n, err
}

// seeker is a [Reader] for requests with ranges.
type seeker struct {
	content  io.ReadSeeker
	position int64
	reader   *Reader // nil after a seek
}

// GuardSeeker is like [Guard] for content that is read from any position.
func GuardSeeker(name string, size int64, content io.ReadSeeker) (io.ReadSeeker, error) {
	if size > wholeFileLimit {
		return &seeker{content: content}, nil
	}

	whole, err := Guard(name, size, content)
	if err != nil {
		return nil, err
	}

	data, err := io.ReadAll(whole)
	return bytes.NewReader(data), err
}

// Seek implements [io.Seeker].
func (s *seeker) Seek(offset int64, whence int) (_ int64, err error) {
	if whence == io.SeekCurrent { // the content has been read ahead
		offset, whence = s.position+offset, io.SeekStart
	}

	s.reader = nil
	s.position, err = s.content.Seek(offset, whence)

	return s.position, err
}

// Read implements [io.Reader]. It begins a little earlier, because a range may begin inside a credential.
func (s *seeker) Read(p []byte) (int, error) {
	if s.reader == nil {
		start := max(0, s.position-maxLength)
		if _, err := s.content.Seek(start, io.SeekStart); err != nil {
			return 0, err
		}

		reader := &Reader{window: bufio.NewReaderSize(s.content, windowSize)}
		if _, err := io.CopyN(io.Discard, reader, s.position-start); err != nil {
			return 0, err
		}
		s.reader = reader
	}

	n, err := s.reader.Read(p)
	s.position += int64(n)

	return n, err
}
