package target

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/fsm"

	"golang.org/x/sys/unix"
)

const (
	// holeSize is the number of zeros that are written as a hole.
	holeSize = 32 << 10
	// coarsestTimeResolution is the precision of times on FAT, the coarsest of all file systems.
	coarsestTimeResolution = 2 * time.Second
)

var errInTheWay = errors.New("something else is in the way")

// File is a file, directory or link of a backup.
type File struct {
	Path       string // relative to the target
	Mode       os.FileMode
	Size       int64
	Modified   time.Time
	User       uint32
	Group      uint32
	Link       string // target of a symbolic link
	Attributes *attributes.Attributes

	FirstLink  string                       // path of the first name of a file with hard links; empty for its own
	Virtual    bool                         // a directory that only groups several source paths
	Empty      bool                         // a directory that has no entries in the backup
	InNewDir   bool                         // its parent directory was just created; see [Dir]
	HasContent func(content io.Reader) bool // whether this is the content of the file; only for regular files
}

// Target is the directory that is restored into. All access goes through an os.Root, so nothing
// outside of the directory is read or written, whatever links it contains.
type Target struct {
	// WasMountRead reports whether the backup has read a file system that was mounted at a path.
	WasMountRead func(rel string) bool

	root             *os.Root // nil if missing is set
	dir              string
	origin           bool // the original place of the files; messages contain the full path
	overwrite        backup.Overwrite
	besideStamp      string
	exact            bool
	dryRun           bool // dry run: nothing is written
	dirMissing       bool // the directory doesn't exist in a dry run, so everything is new
	wasEmpty         bool // it was created or empty: it gets the attributes of the restored directory
	canChown         bool
	owners           *attributes.LocalOwners // nil to restore numeric IDs
	lacksPermissions func() bool             // see probeLacksPermissions
	omissions        *Omissions
	parents          []parent // to be finished by Close, the highest first
	claimedInodes    sync.Map // see claimInode
}

// Open opens the directory to restore into and creates it if necessary. Attributes that it
// doesn't support are added to the omissions. If owners is nil, numeric IDs are restored.
func Open(t backup.Target, folders Folders, owners *attributes.LocalOwners, o *Omissions) (*Target, error) {
	switch t.Overwrite {
	case "", fsm.Never, fsm.Always, fsm.IfNewer, fsm.Beside:
	default:
		return nil, fmt.Errorf("%w: overwrite %q", backup.ErrTarget, t.Overwrite)
	}

	if !filepath.IsAbs(t.Dir) || strings.ContainsRune(t.Dir, 0) {
		return nil, fmt.Errorf("%w: %q is not an absolute path", backup.ErrTarget, t.Dir)
	}

	t.Dir = filepath.Clean(t.Dir)
	out := &Target{
		WasMountRead: func(string) bool { return false },
		dir:          t.Dir,
		origin:       t.ToOrigin,
		overwrite:    t.Overwrite,
		besideStamp:  t.Stamp,
		exact:        t.Exact,
		dryRun:       t.DryRun,
		canChown:     os.Geteuid() == 0,
		owners:       owners,
		omissions:    o,
	}
	if out.besideStamp == "" {
		out.besideStamp = time.Now().UTC().Format("20060102T150405Z")
	}

	if !t.Scratch {
		if err := checkNotOwnData(t.Dir); err != nil {
			return nil, targetError(err)
		}
	}

	if err := t.Confinement.Check(t.Dir, t.ToOrigin); err != nil {
		return nil, targetError(err)
	}
	if err := out.open(folders); err != nil {
		return nil, targetError(errors.Join(err, out.finishParents()))
	}

	return out, nil
}

// open creates and opens the directory.
func (t *Target) open(folders Folders) error {
	if !t.dryRun {
		if err := t.makePath(t.dir, folders); err != nil {
			return err
		}
	}

	root, err := os.OpenRoot(t.dir + "/") // the slash prevents waiting for the writer if it is a named pipe
	if t.dryRun && errors.Is(err, os.ErrNotExist) {
		t.dirMissing = true
		return nil
	}

	if err != nil {
		return err
	}

	t.root = root
	t.wasEmpty = isEmpty(root, ".")
	t.lacksPermissions = sync.OnceValue(t.probeLacksPermissions)

	return nil
}

// probeLacksPermissions reports whether the file system stores no permissions. Like exFAT, it then
// stores no owners either, and rounds times. This takes a temporary file, so a dry run can't find
// out: it reports files that an earlier restore left there as different.
func (t *Target) probeLacksPermissions() bool {
	if t.dryRun {
		return false
	}

	tmp := t.temporaryName()
	f, err := t.root.OpenFile(tmp, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return false
	}

	plain := attributes.IsUnsupported(chmod(int(f.Fd()), 0o640))
	return errors.Join(f.Close(), t.root.Remove(tmp)) == nil && plain
}

// DisplayPath returns the path for messages. It is absolute if there are several targets.
func (t *Target) DisplayPath(rel string) string {
	if t.origin {
		return path.Join(t.dir, rel)
	}
	return rel
}

// Close flushes the restored files to disk and closes the target.
func (t *Target) Close() error {
	if t.dryRun {
		if t.dirMissing {
			return nil
		}
		return t.root.Close()
	}

	if err := t.finishParents(); err != nil {
		return errors.Join(targetError(err), t.root.Close())
	}

	dir, err := t.root.Open(".")
	if err != nil {
		return errors.Join(fmt.Errorf("%w: %w", backup.ErrTarget, err), t.root.Close())
	}

	if err := unix.Syncfs(int(dir.Fd())); err != nil {
		err = fmt.Errorf("%w: %w", backup.ErrTarget, err)
		return errors.Join(err, dir.Close(), t.root.Close())
	}

	return errors.Join(dir.Close(), t.root.Close())
}

// setTime sets the modification time. It passes seconds and nanoseconds separately, because an
// int64 with nanoseconds since 1970 overflows in 2262.
func (t *Target) setTime(dir int, name string, f *File) error {
	spec := unix.Timespec{Sec: f.Modified.Unix(), Nsec: int64(f.Modified.Nanosecond())}
	err := unix.UtimesNanoAt(dir, name, []unix.Timespec{spec, spec}, unix.AT_SYMLINK_NOFOLLOW)
	if attributes.IsUnsupported(err) {
		t.omissions.Add("dates", f.Path)
		return nil
	}

	return err
}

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
		err = targetError(rename(dir, tmp, path.Base(f.Path), f.InNewDir))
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

// The names of the temporary files of this process have a common prefix and a number.
var (
	temporaryPrefix = fmt.Sprintf(".bcm-restore-%d-", os.Getpid())
	temporaryCount  atomic.Int64
)

// temporaryName returns an unused file name.
func (t *Target) temporaryName() string {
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

func targetError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %w", backup.ErrTarget, err)
}

func ignoreMissing(err error) error {
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return err
}
