package source

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// CheckPresent returns an error if the source is a single directory that was removed or can no longer
// be listed. Call it after reading: a backup skips deleted files, so it wouldn't notice otherwise.
func (s *Source) CheckPresent() error {
	if !s.singleDir {
		return nil
	}

	limits := s.reader.limits
	limits.remote.acquire()
	defer limits.remote.release()

	// os.File would answer a second call from its buffer.
	top := s.sourcePaths[0]
	_, err := unix.Getdents(int(top.fd.Fd()), make([]byte, 1024))
	if err == nil || errors.Is(err, unix.EINTR) {
		return nil
	}

	return &os.PathError{Op: "list", Path: top.path, Err: err}
}
