package raftstore

import (
	"fmt"
	"syscall"
	"time"

	"bcm/fsm"
)

// Space describes the size and the free space of a file system.
type Space struct {
	Total     int64 `cbor:"total"` // bytes
	Free      int64 `cbor:"free"`
	Files     int64 `cbor:"files"` // inodes; 0 on file systems that create them on demand
	FreeFiles int64 `cbor:"free_files"`
}

const (
	measureEvery           = 200 * time.Millisecond // limits how often the file system is queried
	minFreeInodes          = 64                     // with fewer free inodes, changes are refused
	snapshotReserveDivisor = 8                      // snapshots leave this fraction of the reserve free: an eighth
	lowSpaceFactor         = 4                      // a warning appears below four times the required free space
)

// MeasureSpace measures the file system of a directory. The error wraps [fs.ErrNotExist]
// if the directory does not exist.
func MeasureSpace(dir string) (Space, error) {
	var s syscall.Statfs_t
	if err := syscall.Statfs(dir, &s); err != nil {
		return Space{}, fmt.Errorf("free space of %s: %w", dir, err)
	}

	return Space{
		Total:     int64(s.Blocks) * s.Bsize,
		Free:      int64(s.Bavail) * s.Bsize,
		Files:     int64(s.Files),
		FreeFiles: int64(s.Ffree),
	}, nil
}

// shortage explains why the disk is too full for changes, or returns "" if it is not.
func (s Space) shortage(dir string, minFree int64) string {
	switch {
	case s.Free < minFree:
		return fmt.Sprintf("the disk of %s has less than %d MiB free", dir, minFree>>20)
	case s.Files > 0 && s.FreeFiles < minFreeInodes:
		return fmt.Sprintf("the file system of %s has %d free inodes left of %d (see df -i), though it has %d MiB free",
			dir, s.FreeFiles, s.Files, s.Free>>20)
	}

	return ""
}

// shortageWarning warns that the disk will soon be too full, or returns "".
func (s Space) shortageWarning(dir string, minFree int64) string {
	switch {
	case s.Free < lowSpaceFactor*minFree:
		return fmt.Sprintf("the disk of %s has %d MiB free; changes are refused below %d MiB",
			dir, s.Free>>20, minFree>>20)
	case s.Files > 0 && s.FreeFiles < max(lowSpaceFactor*minFreeInodes, s.Files/20):
		return fmt.Sprintf(
			"the file system of %s has %d free inodes left of %d (see df -i); changes are refused below %d",
			dir, s.FreeFiles, s.Files, minFreeInodes)
	}

	return ""
}

// DiskState describes the file system of a manager's data directory.
type DiskState struct {
	Space    Space  `cbor:"space"`
	Shortage string `cbor:"full,omitempty"` // why changes are refused; empty if there is enough space
	Warning  string `cbor:"low,omitempty"`  // says that space or inodes will soon run out; usually empty
}

// DiskState returns the state of the disk, as last measured.
func (g *guard) DiskState() (disk DiskState) {
	_ = g.CheckSpace() // updates the measurement
	if s := g.space.Load(); s != nil {
		disk.Space, disk.Shortage = *s, s.shortage(g.dir, g.reserve)
		if disk.Shortage == "" {
			disk.Warning = s.shortageWarning(g.dir, g.reserve)
		}
	}

	return disk
}

// CheckSpace returns an error if less than the reserve is free.
func (g *guard) CheckSpace() error { return g.checkSpaceFor(0, g.reserve) }

// checkSpaceFor returns an error if writing that many bytes would leave less than minFree free.
func (g *guard) checkSpaceFor(bytes, minFree int64) error {
	last := g.measuredAt.Load()
	isDue := last == nil || time.Since(*last) > measureEvery
	if isDue && g.measuredAt.CompareAndSwap(last, new(time.Now())) {
		space, err := g.measureSpace(g.dir)
		if err != nil {
			return fsm.Errorf(fsm.Unavailable, "%v", err)
		}
		g.space.Store(&space)
	}

	space := g.space.Load()
	if space == nil {
		return nil // another goroutine is measuring for the first time
	}

	remaining := *space
	remaining.Free -= bytes
	if shortage := remaining.shortage(g.dir, minFree); shortage != "" {
		return fsm.Errorf(fsm.NoRoom, "%s: changes are refused until there is more", shortage)
	}

	return nil
}
