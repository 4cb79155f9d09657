package target

import (
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"path"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/internal/sparse"
)

// WriteFile writes a file under a temporary name; the caller must add it to a [Batch]. It calls
// onWrite with the size of each block. Errors of content are returned unchanged.
func (t *Target) WriteFile(w *Worker, f *File, content io.Reader, onWrite func(int64)) (*Written, error) {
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
		if err == nil {
			err = targetError(w.disk.sync(fd))
		}

		return errors.Join(err, targetError(unix.Close(fd)))
	})
}

// WriteLink creates a symbolic link. Its target doesn't matter, because restores never follow
// links.
func (t *Target) WriteLink(w *Worker, f *File) (*Written, error) {
	return t.create(w, f, func(dir int, tmp string) error {
		if err := unix.Symlinkat(f.Link, dir, tmp); err != nil {
			return targetError(err)
		}
		return targetError(t.setAttributes(f, callsByName(dir, tmp), false))
	})
}

// WriteSpecial creates a pipe, socket or device.
func (t *Target) WriteSpecial(w *Worker, f *File) (*Written, error) {
	if !t.mayCreate(f) {
		return nil, targetError(ErrNoDevices)
	}

	return t.create(w, f, func(dir int, tmp string) error {
		if err := unix.Mknodat(dir, tmp, f.Attributes.SpecialType|0o600, int(f.Attributes.Device)); err != nil {
			return targetError(err)
		}
		return targetError(t.setAttributes(f, callsByName(dir, tmp), w.inheritsACL))
	})
}

// create calls build with a temporary name, and removes the result if it is incomplete.
func (t *Target) create(w *Worker, f *File, build func(dir int, tmp string) error) (*Written, error) {
	if err := t.claim.Check(); err != nil {
		return nil, err
	}

	dir, err := w.open(t, path.Dir(f.Path))
	if err != nil {
		return nil, targetError(err)
	}

	tmp := t.temporaryName()
	err = build(dir, tmp)
	if err == nil {
		err = targetError(t.setTime(dir, tmp, f))
	}
	if err != nil {
		return nil, errors.Join(err, ignoreMissing(unix.Unlinkat(dir, tmp, 0)))
	}

	if f.lostPrivileges {
		t.omissions.Add(droppedPrivileges, t.FinalPath(f.Path))
	}

	return &Written{
		target:    t,
		disk:      w.disk,
		file:      f,
		temporary: tmp,
	}, nil
}

// rename gives a file its final name. A file that must be new replaces none: on file systems that ignore
// case, two names of a backup may be the same.
func rename(dir int, from, to string, mustBeNew bool) error {
	if !mustBeNew {
		return unix.Renameat(dir, from, dir, to)
	}

	err := unix.Renameat2(dir, from, dir, to, unix.RENAME_NOREPLACE)
	if !errors.Is(err, unix.EINVAL) && !errors.Is(err, unix.ENOSYS) {
		return err
	}

	// The file system doesn't support Renameat2. Names that it may take for the same take turns.
	lock := &renameLocks[maphash.String(nameSeed, strings.ToLower(to))%uint64(len(renameLocks))]
	lock.Lock()
	defer lock.Unlock()

	var st unix.Stat_t
	if err := unix.Fstatat(dir, to, &st, unix.AT_SYMLINK_NOFOLLOW); !errors.Is(err, unix.ENOENT) {
		return errors.Join(err, unix.EEXIST)
	}

	return unix.Renameat(dir, from, dir, to)
}

var renameLocks [256]sync.Mutex

// writeBackEvery lets the disk write a large file during its download, instead of afterwards.
const writeBackEvery = 32 << 20

// copySparse copies a file and creates holes for blocks of zeros.
func copySparse(fd int, content io.Reader, buf []byte, onWrite func(int64)) (size int64, _ error) {
	out := sparse.Writer{File: sparse.Descriptor(fd)}
	for {
		n, err := io.ReadFull(content, buf)
		if _, err := out.Write(buf[:n]); err != nil {
			return size, targetError(err)
		}

		if (size+int64(n))/writeBackEvery > size/writeBackEvery {
			_ = unix.SyncFileRange(fd, 0, size, unix.SYNC_FILE_RANGE_WRITE) // the flush reports errors
		}

		var hole int64
		sparseContent, ok := content.(interface{ SkipZeros() int64 })
		if ok && err == nil {
			hole = sparseContent.SkipZeros()
			out.Skip(hole)
		}

		size += int64(n) + hole
		onWrite(int64(n) + hole)
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return size, targetError(out.Finish())
		}
		if err != nil {
			return size, err
		}
	}
}
