package backup

import "sync"

// UndoneFiles has the versions of files that an undo has met in its snapshots. Each attempt of a restore stores again
// what the earlier ones have not reached. It is safe for concurrent use.
type UndoneFiles struct {
	mu    sync.Mutex
	first map[uint64]SnapshotID
}

// FirstSnapshot records that a snapshot has a version of a file, and returns the first one that had it.
func (u *UndoneFiles) FirstSnapshot(at, version string, snapshot SnapshotID) SnapshotID {
	key := shortSum([]byte(at + "\x00" + version))

	u.mu.Lock()
	defer u.mu.Unlock()

	if u.first == nil {
		u.first = map[uint64]SnapshotID{}
	}
	if u.first[key] == "" {
		u.first[key] = snapshot
	}

	return u.first[key]
}
