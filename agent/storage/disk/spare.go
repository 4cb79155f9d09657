package disk

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/internal/backoff"
)

const (
	// maxSpare is enough for the indexes that mark several hundred thousand contents as deleted.
	minSpare, maxSpare = 4 << 20, 32 << 20
	// spareDivisor limits the spare file to a fraction of a small disk.
	spareDivisor = 32
	// workingRoom is the space for the store's small files and new folders.
	workingRoom = 1 << 20
)

// SpareFor returns the [Options.Spare] that suits a reserve.
func SpareFor(keepFree int64) int64 { return min(max(keepFree/2, minSpare), maxSpare) }

// spareFile holds a part of the reserve, so that other programs can't take it. Deletions need some space, and so
// do the start and the probe of the disk. The file shrinks step by step, because those programs may still be writing.
type spareFile struct {
	mu   sync.Mutex
	size atomic.Int64

	// Only tendSpare uses these.
	steps    int
	nextStep time.Time
}

func (s *Store) sparePath() string { return filepath.Join(s.dir, "bcm-spare") }

func (s *Store) wantedSpare(capacity int64) int64 { return min(s.opt.Spare, capacity/spareDivisor) }

// keepFree returns how many of the available bytes ordinary uploads must leave. They never make the spare file shrink,
// even if it dates from a larger reserve.
func (s *Store) keepFree(capacity int64) int64 {
	spare := s.spare.size.Load()
	return max(max(s.opt.KeepFree, 2*s.wantedSpare(capacity))-spare, min(spare, workingRoom))
}

// loadSpare reads the size of the spare file at start.
func (s *Store) loadSpare() error {
	info, err := os.Lstat(s.sparePath())
	if err == nil && info.Mode().IsRegular() {
		s.spare.size.Store(info.Size())
	}

	s.ensureRoom(0)
	return nil // the store works without the file
}

// tendSpare keeps the disk writable, because a node whose disk refuses its probe gets no prunes. The pauses grow, so
// that a program that takes each freed byte needs hours for the whole file.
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

// ensureRoom shrinks the spare file unless the disk takes so many bytes and some more.
func (s *Store) ensureRoom(size int64) {
	s.spare.mu.Lock()
	defer s.spare.mu.Unlock()

	if s.spare.size.Load() == 0 || !s.lacksRoom(size+workingRoom/2) {
		return
	}

	left := max(0, s.spare.size.Load()-size-workingRoom)
	if err := s.resizeSpare(left); err != nil {
		s.log.Error("could not shrink the spare file", "error", err)
		return
	}

	s.log.Warn("the disk is full; gave up a part of the spare file", "bytes_left", left)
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

// refillSpare gives the spare file its full size if the disk has room for that.
func (s *Store) refillSpare() {
	s.spare.mu.Lock()
	defer s.spare.mu.Unlock()

	capacity, avail, err := s.diskSpace()
	wanted, size := s.wantedSpare(capacity), s.spare.size.Load()
	if err == nil && size < wanted && avail-s.reserved.Total() >= 2*wanted-size+workingRoom {
		_ = s.resizeSpare(wanted) // some file systems can't allocate in advance
	}
}

func (s *Store) resizeSpare(size int64) error {
	f, err := os.OpenFile(s.sparePath(), os.O_CREATE|os.O_RDWR|unix.O_NOFOLLOW, 0o600)
	if err != nil {
		return err
	}

	if size > s.spare.size.Load() {
		err = unix.Fallocate(int(f.Fd()), 0, 0, size)
	} else {
		err = f.Truncate(size)
	}
	if err == nil {
		s.spare.size.Store(size)
		err = f.Sync() // a journal frees blocks only with its next commit
	}

	return errors.Join(err, f.Close())
}

func isFull(err error) bool { return errors.Is(backend.WrapDiskFull(err), blob.ErrNoRoom) }
