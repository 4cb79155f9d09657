package raftstore

import (
	"sync"

	"github.com/hashicorp/raft"
)

// Limits of each [entryRun].
const (
	maxCachedEntries = 1024
	maxCachedBytes   = 32 << 20
)

// entryOverhead is the approximate size of an entry in bytes, in addition to its data.
const entryOverhead = 64

// logCache caches log entries in memory: the newest ones for all followers, and those that a
// lagging follower is reading. Unlike [raft.LogCache], it also limits their size in bytes, and
// returns the errors of the store unchanged, so that callers can recognise a full disk.
type logCache struct {
	*guard
	recentWrites, recentReads entryRun
}

// GetLog implements [raft.LogStore].
func (c *logCache) GetLog(index uint64, log *raft.Log) error {
	if c.recentWrites.get(index, log) || c.recentReads.get(index, log) {
		return nil
	}

	clears := c.recentReads.clearCount()
	if err := c.guard.GetLog(index, log); err != nil {
		return err
	}

	kept := *log
	c.recentReads.add(clears, &kept)
	return nil
}

// StoreLog implements [raft.LogStore].
func (c *logCache) StoreLog(log *raft.Log) error { return c.StoreLogs([]*raft.Log{log}) }

// StoreLogs implements [raft.LogStore].
func (c *logCache) StoreLogs(logs []*raft.Log) error {
	clears := c.recentWrites.clearCount()
	if err := c.guard.StoreLogs(logs); err != nil {
		return err
	}

	c.recentWrites.add(clears, logs...)
	return nil
}

// DeleteRange implements [raft.LogStore].
func (c *logCache) DeleteRange(from, to uint64) error {
	defer c.recentWrites.clear() // after the deletion: until then, others may read the entries into the cache again
	defer c.recentReads.clear()
	return c.guard.DeleteRange(from, to)
}

// entryRun is a sequence of entries without gaps, the oldest first.
type entryRun struct {
	// mu guards all fields. It is not held during accesses to the disk; see add for how clears
	// keeps deleted entries out.
	mu      sync.RWMutex
	entries []*raft.Log
	bytes   int
	clears  int // number of calls of clear
}

func (r *entryRun) clearCount() int {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.clears
}

func (r *entryRun) get(index uint64, log *raft.Log) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()

	if len(r.entries) == 0 || index < r.entries[0].Index || index-r.entries[0].Index >= uint64(len(r.entries)) {
		return false
	}

	*log = *r.entries[index-r.entries[0].Index]
	return true
}

// add appends entries and drops the oldest ones. It starts a new run with an entry that does
// not follow the last one. clears is what clearCount returned before the entries were read or
// written: if the run was cleared since then, they may have been deleted, and add skips them.
func (r *entryRun) add(clears int, entries ...*raft.Log) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.clears != clears {
		return
	}

	for _, l := range entries {
		n := len(r.entries)
		if n > 0 && l.Index != r.entries[n-1].Index+1 {
			r.entries, r.bytes = nil, 0
		}

		r.entries = append(r.entries, l)
		r.bytes += len(l.Data) + entryOverhead
		for r.overLimit() {
			r.bytes -= len(r.entries[0].Data) + entryOverhead
			r.entries[0] = nil
			r.entries = r.entries[1:]
		}
	}
}

// overLimit reports whether the oldest entry must be dropped. A single entry stays, whatever its
// size. The caller holds the lock.
func (r *entryRun) overLimit() bool {
	tooLarge := r.bytes > maxCachedBytes && len(r.entries) > 1
	return len(r.entries) > maxCachedEntries || tooLarge
}

func (r *entryRun) clear() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.entries, r.bytes = nil, 0
	r.clears++
}
