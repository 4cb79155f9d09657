package raftstore

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

// highWaterKey is the key in the stable store for the high-water mark: the highest index that
// the log has reached. raft-wal treats damage at the end of its log as an interrupted write and
// drops the entries there, although they may have been acknowledged. The high-water mark reveals
// that.
const highWaterKey = "bcm.last"

// highWaterEvery limits how far the stored mark may lag behind the log.
const highWaterEvery = time.Second

// highWater tracks the stored mark and the log. Raft writes the log in one goroutine and deletes
// from it in two.
type highWater struct {
	// mu guards all fields, and is held while the mark is written, so that an older mark never
	// overwrites a newer one. The mark rises after entries are written and falls before they are
	// deleted, so a crash never leaves it beyond the end of the log.
	mu      sync.Mutex
	saved   uint64 // the stored mark; the log has reached at least this index
	last    uint64 // actual end of the log
	savedAt time.Time
}

// raiseHighWater stores the mark after entries were written, at most once per highWaterEvery.
func (g *guard) raiseHighWater(logs []*raft.Log) error {
	g.highWater.mu.Lock()
	defer g.highWater.mu.Unlock()

	g.highWater.last = logs[len(logs)-1].Index
	if g.highWater.saved > 0 && time.Since(g.highWater.savedAt) < highWaterEvery {
		return nil
	}

	return g.saveHighWater(g.highWater.last)
}

// lowerHighWater lowers the mark before entries are deleted from the end of the log.
func (g *guard) lowerHighWater(from, to uint64) error {
	g.highWater.mu.Lock()
	defer g.highWater.mu.Unlock()

	if to < g.highWater.last { // only the beginning is deleted
		return nil
	}

	g.replacingTail.Store(true)
	g.highWater.last = min(g.highWater.last, from-1)
	if g.highWater.saved <= g.highWater.last {
		return nil
	}

	return g.saveHighWater(g.highWater.last)
}

// saveHighWater stores the mark. The caller must hold the lock.
func (g *guard) saveHighWater(index uint64) error {
	if err := g.stableStore.SetUint64([]byte(highWaterKey), index); err != nil {
		return err
	}
	g.highWater.saved, g.highWater.savedAt = index, time.Now()
	return nil
}

// flushHighWater stores the actual end of the log when the member stops.
func (g *guard) flushHighWater() error {
	g.highWater.mu.Lock()
	defer g.highWater.mu.Unlock()
	if g.firstErr.Load() != nil || g.highWater.last == g.highWater.saved {
		return nil
	}

	return g.saveHighWater(g.highWater.last)
}

// checkHighWater returns an error if the log ends before the mark, unless a snapshot covers the
// missing entries.
func (g *guard) checkHighWater(covered uint64) error {
	noted, err := g.stableStore.GetUint64([]byte(highWaterKey))
	if err != nil && !errors.Is(err, raftboltdb.ErrKeyNotFound) {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}

	last, err := g.logs.LastIndex()
	if err != nil {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}

	if end := max(last, covered); end < noted {
		return fmt.Errorf(
			"%w: the log in %s ends at %d, although it had reached %d; remove the member and join again with "+
				"an empty directory", ErrDamaged, g.dir, end, noted)
	}

	g.highWater.mu.Lock()
	defer g.highWater.mu.Unlock()

	g.highWater.saved, g.highWater.last = noted, last
	return nil
}
