package source

import (
	"bytes"
	"context"
	"errors"
	"time"

	"github.com/kopia/kopia/repo/object"
	"golang.org/x/sys/unix"
)

var errFalseHole = errors.New("the file system reported data as a hole")

// writeBackTime is how long a file system may take to give new data its place on disk.
const writeBackTime = time.Minute

// trustsHoles reports whether the holes of a file that changed some time ago need not be read.
// OpenZFS before 2.1.14 and 2.2.2 can report new data as a hole, and it may also be behind a
// network file system or an overlay.
func trustsHoles(fileSystem uint32, age time.Duration) bool {
	switch fileSystem {
	case zfsMagic:
		return false
	case unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC, unix.TMPFS_MAGIC:
		return true
	default:
		return age > writeBackTime
	}
}

// skipHole passes over a hole. Unless it is trusted, skipHole reads it, and returns errFalseHole if
// it has data. Either way, a file with true holes becomes the same object.
func (s *reader) skipHole(ctx context.Context, fd int, from, length int64, trusted bool) error {
	if trusted {
		s.Meter.AddDone(0, length)
		return nil
	}

	if _, err := unix.Seek(fd, from, unix.SEEK_SET); err != nil {
		return err
	}

	_, err := s.copy(ctx, onlyZeros{}, fd, length)

	return err
}

// onlyZeros is a writer that refuses all other bytes.
type onlyZeros struct{}

func (onlyZeros) Write(p []byte) (int, error) {
	if bytes.Count(p, []byte{0}) != len(p) {
		return 0, errFalseHole
	}

	return len(p), nil
}

// storeDense stores length bytes from an offset on, or all if length is negative, without asking for
// holes.
func (s *reader) storeDense(ctx context.Context, file openFile, from, length int64) (object.ID, int64, error) {
	if _, err := unix.Seek(file.fd, from, unix.SEEK_SET); err != nil {
		return object.EmptyID, 0, err
	}

	return s.storeRange(ctx, file, length)
}
