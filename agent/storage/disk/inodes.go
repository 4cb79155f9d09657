package disk

import (
	"fmt"
	"math"

	"golang.org/x/sys/unix"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/fsm"
)

// Inodes are the inode counts of a file system. Both are 0 if it creates inodes on demand.
type Inodes struct{ Total, Free int64 }

func inodesOf(dir string) (Inodes, error) {
	var st unix.Statfs_t
	if err := unix.Statfs(dir, &st); err != nil {
		return Inodes{}, fmt.Errorf("storage: %w", err)
	}
	if st.Files == 0 {
		return Inodes{}, nil
	}

	return Inodes{int64(st.Files), int64(st.Ffree)}, nil
}

// Inodes returns the counts of the store's file system.
func (s *Store) Inodes() (Inodes, error) { return s.inodes(s.dir) }

// freeInodes returns a great number if the file system has no limit, or doesn't answer.
func (s *Store) freeInodes() int64 {
	counts, err := s.Inodes()
	if err != nil || counts.Total == 0 {
		return math.MaxInt32
	}

	return counts.Free
}

// checkInodes returns an error if there are too few inodes for a new blob.
func (s *Store) checkInodes() error {
	counts, err := s.Inodes()
	if err != nil || counts.Total == 0 || counts.Free > fsm.ReservedInodes {
		return err
	}

	return &backend.NoRoomError{
		Code: blob.CodeFull,
		Detail: fmt.Sprintf(
			"the storage's file system has %d free inodes left of %d (see df -i), though it may have free bytes",
			counts.Free, counts.Total),
	}
}
