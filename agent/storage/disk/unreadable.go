package disk

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/storage/backend"
	"bcm/internal/backoff"
)

// reasonUnreadable is the reason of a lost blob whose file can't be read. The error may pass, so the file
// stays at its path until the blob is repaired or given up.
const reasonUnreadable = "cannot be read"

// sectorSize is the unit in which disks lose data.
const sectorSize = 4096

// errNotAFile means that a folder, pipe or the like is in the place of a file.
var errNotAFile = errors.New("not a regular file")

// damageErrors come from bad sectors, from the checks of file systems, and from entries of a wrong type.
var damageErrors = []error{
	unix.EIO, unix.ENODATA, unix.EBADMSG, unix.EUCLEAN, unix.EILSEQ,
	unix.ENOTDIR, unix.ELOOP, unix.ENXIO, errNotAFile,
}

// isDamage reports whether an error may mean that a file or folder is damaged. Others, such as too many open
// files, say nothing about it.
func isDamage(err error) bool {
	return slices.ContainsFunc(damageErrors, func(target error) bool { return errors.Is(err, target) })
}

// isUnreadable is like isDamage, but includes wrong permissions.
func isUnreadable(err error) bool { return isDamage(err) || errors.Is(err, os.ErrPermission) }

// openRegular opens a regular file for reading. It doesn't wait for the writer of a pipe.
func openRegular(path string) (*os.File, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s: %w", path, errNotAFile)
	}

	return os.Open(path)
}

// blameFile returns nil if a failed read is the fault of that one file, and otherwise an error.
func (s *Store) blameFile(name string, failure error) error {
	if !isUnreadable(failure) {
		return fmt.Errorf("storage: blob %s: %w", name, failure)
	}
	if err := s.checkDir(); err != nil {
		return err
	}

	return probeDisk(s.tmpDir())
}

// probeDisk returns an error unless the disk stores a new file in dir and reads it back, or is only full.
func probeDisk(dir string) error {
	f, err := os.CreateTemp(dir, "probe-")
	if err == nil {
		data := make([]byte, 2*sectorSize) // too large and random to be kept with the cached metadata
		_, _ = rand.Read(data)             // can't fail
		_, err = f.Write(data)

		if err = errors.Join(err, f.Sync()); err == nil {
			_ = evict(f) // at worst, the cache answers
			_, err = f.ReadAt(data, 0)
		}

		err = errors.Join(err, f.Close(), os.Remove(f.Name()))
	}
	if err == nil || isFull(err) {
		return nil
	}

	return &backend.UnavailableError{Cause: fmt.Errorf("the storage's disk is failing: %w", err)}
}

// salvager reads a file with zeros in the place of its bad sectors.
type salvager struct{ file io.ReaderAt }

func (r salvager) ReadAt(p []byte, offset int64) (n int, err error) {
	for n < len(p) && err == nil {
		at := offset + int64(n)
		sector := p[n:min(len(p), n+int(sectorSize-at%sectorSize))]

		var read int
		if read, err = r.file.ReadAt(sector, at); isDamage(err) {
			clear(sector)
			read, err = len(sector), nil
		}
		n += read
	}

	return n, err
}

// The pause before an unreadable blob is tried again grows, because bad sectors slow a disk down.
const (
	minRetryPause = 10 * time.Second
	maxRetryPause = time.Hour
)

// retryUnreadable serves unreadable blobs again once they can be read in full. It runs until ctx ends.
func (s *Store) retryUnreadable(ctx context.Context) {
	for pause := minRetryPause; ; {
		for _, k := range s.unreadableBlobs() {
			if err := (&scrubRun{store: s, ns: k.ns}).check(ctx, k.name); err != nil {
				s.log.Debug("could not try the unreadable blobs again", "error", err)
				break
			}
		}

		pause = min(2*pause, maxRetryPause)
		if len(s.unreadableBlobs()) == 0 {
			pause = minRetryPause
		}
		if backoff.Sleep(ctx, pause) != nil {
			return
		}
	}
}

func (s *Store) unreadableBlobs() (all []blobKey) {
	s.mu.RLock()
	defer s.mu.RUnlock()

	for ns, sp := range s.namespaces {
		for name, why := range sp.lost {
			if why == reasonUnreadable {
				all = append(all, blobKey{ns, name})
			}
		}
	}

	return all
}
