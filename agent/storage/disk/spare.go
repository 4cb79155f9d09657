package disk

import (
	"crypto/rand"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/internal/backoff"
)

const (
	// maxSpare is enough for the indexes that mark several hundred thousand contents as deleted.
	minSpare, maxSpare = 4 << 20, 32 << 20
	// spareDivisor limits the spare files to a fraction of a small disk.
	spareDivisor = 32
	// workingRoom is the space for the store's small files and new folders.
	workingRoom = 1 << 20
	// workingInodes are enough for an upload, its folder, and those of the trash.
	workingInodes = 8
	// sparePiece is the size of one spare file. They are deleted whole, because on btrfs a file that shrinks frees
	// nothing.
	sparePiece = 512 << 10
)

// SpareFor returns the [Options.Spare] that suits a reserve.
func SpareFor(keepFree int64) int64 { return min(max(keepFree/2, minSpare), maxSpare) }

// spareFiles hold a part of the reserve, so that other programs can't take it. Deletions need some space, and so
// do the start and the probe of the disk. The files go step by step, because those programs may still be writing.
type spareFiles struct {
	mu   sync.Mutex
	size atomic.Int64

	// Only tendSpare uses these.
	steps    int
	nextStep time.Time
}

func (s *Store) spareDir() string { return filepath.Join(s.dir, "bcm-spare") }

// sparePath returns the spare file that holds the bytes from an offset on.
func (s *Store) sparePath(offset int64) string {
	return filepath.Join(s.spareDir(), strconv.FormatInt(offset/sparePiece, 10))
}

func (s *Store) wantedSpare(capacity int64) int64 {
	return min(s.opt.Spare, capacity/spareDivisor) / sparePiece * sparePiece
}

// keepFree returns how many of the available bytes ordinary uploads must leave. They never use up spare files,
// even if these date from a larger reserve.
func (s *Store) keepFree(capacity int64) int64 {
	spare := s.spare.size.Load()
	return max(max(s.opt.KeepFree, 2*s.wantedSpare(capacity))-spare, min(spare, workingRoom))
}

// loadSpare counts the spare files at start.
func (s *Store) loadSpare() error {
	info, err := os.Lstat(s.spareDir())
	if err == nil && info.Mode().IsRegular() && info.Size() <= maxSpare {
		_ = os.Remove(s.spareDir()) // up to 0.12.0, it was one file
	}

	for s.hasSpareFile(s.spare.size.Load()) {
		s.spare.size.Add(sparePiece)
	}

	s.ensureRoom(0)
	return nil // the store works without the files
}

func (s *Store) hasSpareFile(offset int64) bool {
	info, err := os.Lstat(s.sparePath(offset))
	return err == nil && info.Size() == sparePiece
}

// tendSpare keeps the disk writable, because a node whose disk refuses its probe gets no prunes. The pauses grow, so
// that a program that takes each freed byte needs hours for all files.
func (s *Store) tendSpare() {
	before := s.spare.size.Load()
	if !time.Now().Before(s.spare.nextStep) {
		s.ensureRoom(0)
	}

	s.refillSpare()
	if size := s.spare.size.Load(); size < before {
		s.spare.steps++
		s.spare.nextStep = time.Now().Add(backoff.Delay(10*time.Second, 10*time.Minute, s.spare.steps))
	} else if size > before {
		s.spare.steps, s.spare.nextStep = 0, time.Time{}
	}
}

// ensureRoom deletes spare files unless the disk takes so many bytes and some more, and has inodes for them.
func (s *Store) ensureRoom(size int64) {
	s.spare.mu.Lock()
	defer s.spare.mu.Unlock()

	if s.spare.size.Load() == 0 {
		return
	}

	needed := max(0, workingInodes-s.freeInodes()) * sparePiece
	if s.lacksRoom(size + workingRoom/2) {
		needed = max(needed, size+workingRoom)
	}
	if needed == 0 {
		return
	}

	left := max(0, s.spare.size.Load()-needed)
	if err := s.shrinkSpare(left); err != nil {
		s.log.Error("could not delete a spare file", "error", err)
		return
	}

	s.log.Warn("the disk is full; gave up some spare files", "bytes_left", s.spare.size.Load())
}

// lacksRoom reports whether the disk refuses a file of this size. The free bytes alone don't show that, because root
// may use more.
func (s *Store) lacksRoom(size int64) bool {
	_, avail, err := s.diskSpace()
	if err != nil || avail >= size+workingRoom { // XFS shows some bytes as free that it doesn't give out
		return false
	}

	f, err := os.CreateTemp(s.tmpDir(), "probe-")
	if err == nil {
		err = errors.Join(unix.Fallocate(int(f.Fd()), 0, 0, size), f.Truncate(0), f.Close(), os.Remove(f.Name()))
	}

	return isFull(err)
}

// refillSpare creates the missing spare files if the disk has room for all.
func (s *Store) refillSpare() {
	s.spare.mu.Lock()
	defer s.spare.mu.Unlock()

	capacity, avail, err := s.diskSpace()
	wanted, size := s.wantedSpare(capacity), s.spare.size.Load()
	if err != nil || size >= wanted {
		return
	}

	hasBytes := avail-s.reserved.Total() >= 2*wanted-size+workingRoom
	hasInodes := s.freeInodes() > fsm.ReservedInodes+(wanted-size)/sparePiece
	if hasBytes && hasInodes {
		_ = s.growSpare(wanted) // the next round tries again
	}
}

func (s *Store) shrinkSpare(size int64) error {
	for s.spare.size.Load() > size {
		if err := ignoreMissing(os.Remove(s.sparePath(s.spare.size.Load() - sparePiece))); err != nil {
			return err
		}

		s.spare.size.Add(-sparePiece)
	}

	return syncDir(s.spareDir()) // a journal frees blocks only with its next commit
}

func (s *Store) growSpare(size int64) error {
	if err := os.MkdirAll(s.spareDir(), 0o700); err != nil {
		return err
	}

	for s.spare.size.Load() < size {
		if err := occupy(s.sparePath(s.spare.size.Load()), sparePiece); err != nil {
			return err
		}

		s.spare.size.Add(sparePiece)
	}

	return syncDir(s.spareDir())
}

// occupy creates a file that really takes its size from the disk. ZFS only pretends to allocate space in advance,
// and compresses zeros.
func occupy(path string, size int64) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY|unix.O_NOFOLLOW, 0o600)
	if err != nil {
		return err
	}

	const blockSize = 512 // of stat
	var stat unix.Stat_t
	err = errors.Join(unix.Fallocate(int(f.Fd()), 0, 0, size), unix.Fstat(int(f.Fd()), &stat))
	if err != nil || stat.Blocks*blockSize < size {
		_, err = io.CopyN(f, rand.Reader, size)
	}

	return errors.Join(err, f.Close())
}

func isFull(err error) bool { return errors.Is(backend.WrapDiskFull(err), blob.ErrNoRoom) }
