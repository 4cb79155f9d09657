package target

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"path"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
)

// holeSize is the number of zeros that are written as a hole.
const holeSize = 32 << 10

// WriteFile writes a file under a temporary name and then renames it. So there is never an
// incomplete file under the final name, even if the restore is aborted. It calls onWrite with the
// size of each block. Errors of content are returned unchanged.
func (t *Target) WriteFile(w *Worker, f *File, content io.Reader, onWrite func(int64)) error {
	return t.create(w, f, func(dir int, tmp string) error {
		fd, err := unix.Openat(dir, tmp, unix.O_WRONLY|unix.O_CREAT|unix.O_EXCL|unix.O_CLOEXEC|unix.O_NOFOLLOW, 0o600)
		if err != nil {
			return targetError(err)
		}

		n, err := copySparse(fd, content, w.buf, onWrite)
		if err == nil && n != f.Size {
			err = fmt.Errorf("%w: %d bytes of %d", backup.ErrCorrupt, n, f.Size)
		}
		if err == nil {
			err = targetError(t.setAttributes(f, callsByFD(fd), w.inheritsACL))
		}

		return errors.Join(err, targetError(unix.Close(fd)))
	})
}

// WriteLink creates a symbolic link. Its target doesn't matter, because restores never follow
// links.
func (t *Target) WriteLink(w *Worker, f *File) error {
	return t.create(w, f, func(dir int, tmp string) error {
		if err := unix.Symlinkat(f.Link, dir, tmp); err != nil {
			return targetError(err)
		}
		return targetError(t.setAttributes(f, callsByName(dir, tmp), false))
	})
}

// WriteSpecial creates a pipe, socket or device.
func (t *Target) WriteSpecial(w *Worker, f *File) error {
	return t.create(w, f, func(dir int, tmp string) error {
		if err := unix.Mknodat(dir, tmp, f.Attributes.SpecialType|0o600, int(f.Attributes.Device)); err != nil {
			return targetError(err)
		}
		return targetError(t.setAttributes(f, callsByName(dir, tmp), w.inheritsACL))
	})
}

// create calls build with a temporary name and renames the result when it is complete.
func (t *Target) create(w *Worker, f *File, build func(dir int, tmp string) error) error {
	if err := t.claim.Check(); err != nil {
		return err
	}

	dir, err := w.open(t, path.Dir(f.Path))
	if err != nil {
		return targetError(err)
	}

	tmp := t.temporaryName()
	err = build(dir, tmp)
	if err == nil {
		err = targetError(t.setTime(dir, tmp, f))
	}
	if err == nil {
		err = t.claim.Check()
	}
	if err == nil {
		mustBeNew := f.InNewDir && !t.findsLeftover(f)
		err = targetError(rename(dir, tmp, path.Base(f.Path), mustBeNew))
	}
	if err != nil {
		err = errors.Join(err, ignoreMissing(unix.Unlinkat(dir, tmp, 0)))
	}

	return err
}

// rename gives a file its final name. In a directory that was just created, it doesn't
// replace other files: on file systems that ignore case, two names of a backup may be the same.
func rename(dir int, from, to string, inNewDir bool) error {
	if !inNewDir {
		return unix.Renameat(dir, from, dir, to)
	}

	err := unix.Renameat2(dir, from, dir, to, unix.RENAME_NOREPLACE)
	if !errors.Is(err, unix.EINVAL) && !errors.Is(err, unix.ENOSYS) {
		return err
	}

	var st unix.Stat_t // the file system doesn't support Renameat2
	if err := unix.Fstatat(dir, to, &st, unix.AT_SYMLINK_NOFOLLOW); !errors.Is(err, unix.ENOENT) {
		return errors.Join(err, unix.EEXIST)
	}

	return unix.Renameat(dir, from, dir, to)
}

// The names of the temporary files of this process have a common prefix and a number. The prefix is
// random, because processes on several nodes may have the same ID and write to one directory.
var (
	temporaryPrefix = fmt.Sprintf(".bcm-restore-%016x-", rand.Uint64())
	temporaryCount  atomic.Int64
)

// temporaryName returns an unused file name.
func (t *Target) temporaryName() string {
	if t.claim != nil {
		return fmt.Sprint(t.claim.temporaryPrefix(), temporaryCount.Add(1))
	}
	return fmt.Sprint(temporaryPrefix, temporaryCount.Add(1))
}

// copySparse copies a file and creates holes for blocks of zeros.
func copySparse(fd int, content io.Reader, buf []byte, onWrite func(int64)) (int64, error) {
	var at, end int64 // end of the last written data
	for {
		n, err := io.ReadFull(content, buf)
		for piece := range chunks(buf[:n]) {
			if !isZero(piece) {
				if err := writeAt(fd, piece, at); err != nil {
					return at, targetError(err)
				}
				end = at + int64(len(piece))
			}

			at += int64(len(piece))
		}

		onWrite(int64(n))
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			if end < at {
				return at, targetError(unix.Ftruncate(fd, at))
			}
			return at, nil
		}

		if err != nil {
			return at, err
		}
	}
}

// writeAt writes the whole piece.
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

func chunks(b []byte) func(yield func([]byte) bool) {
	return func(yield func([]byte) bool) {
		for len(b) > 0 {
			n := min(len(b), holeSize)
			if !yield(b[:n]) {
				return
			}
			b = b[n:]
		}
	}
}

// isZero reports whether a block contains only zeros and is large enough for a hole.
func isZero(b []byte) bool {
	return len(b) == holeSize && b[0] == 0 && bytes.Equal(b[:len(b)-1], b[1:])
}
