package backup

import "sync"

// UndoneFiles has the files that an undo has met in its snapshots, of which it restores the newest first. If two of them
// have the same file, the earlier attempt of the restore has not replaced it, so the later version is the right one.
// It is safe for concurrent use.
type UndoneFiles struct {
	mu    sync.Mutex
	first map[uint64]SnapshotID
}

// FirstSnapshot records that a snapshot has a file at a path, and returns the first one that had it.
func (u *UndoneFiles) FirstSnapshot(at, identity string, snapshot SnapshotID) SnapshotID {
	key := shortSum([]byte(at + "\x00" + identity))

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
