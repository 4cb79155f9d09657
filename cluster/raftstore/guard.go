package raftstore

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

// ErrStorage is wrapped when a member had to stop because its disk failed. The files may be in
// any state after a failed access, so the member must be restarted and read them again.
var ErrStorage = errors.New("storage failed")

// RejoinAdvice is the advice for a member with a damaged log or state.
const RejoinAdvice = `remove the member and join again with an empty directory; see "Replace a manager" in the manual`

// guard stands between raft and the disk. After the first error, all accesses fail. It also
// refuses changes when the disk is almost full.
type guard struct {
	logs         raft.LogStore
	stableStore  raft.StableStore
	dir          string
	injectFault  func(op string) error
	measureSpace func(dir string) (Space, error)
	reserve      int64
	log          hclog.Logger

	highWater highWater
	running   atomic.Bool // raft is using the guard; until then, only the goroutine that opens the files does
	closed    atomic.Bool

	// firstErr is the first storage error. Only the access that sets it sends to failed, which has
	// room for one value, so no access blocks.
	firstErr atomic.Pointer[error]
	failed   chan error // receives the reason why the member must stop

	// measuredAt is when the disk was last measured, by the monotonic clock. The goroutine that swaps
	// it measures again; all others use the last result in space meanwhile.
	measuredAt atomic.Pointer[time.Time]
	space      atomic.Pointer[Space]

	snapshotIndex atomic.Uint64 // index of the newest snapshot
	replacingTail atomic.Bool   // the end of the log was deleted and its replacement is not written yet
	growth        growth
}

func newGuard(cfg Config, logs raft.LogStore, vote raft.StableStore, log hclog.Logger) *guard {
	return &guard{
		logs:         logs,
		stableStore:  vote,
		dir:          cfg.Dir,
		injectFault:  cfg.InjectFault,
		measureSpace: cfg.MeasureSpace,
		reserve:      cfg.Reserve,
		log:          log,
		failed:       make(chan error, 1),
	}
}

// access performs an access, unless an earlier one has failed. A panic of a library counts as a
// storage error.
func (g *guard) access(op string, access func() error) error {
	if err := g.firstErr.Load(); err != nil {
		return *err
	}

	err := func() (err error) {
		defer RecoverAsDamage(&err, op)
		if g.injectFault != nil {
			if err := g.injectFault(op); err != nil {
				return err
			}
		}

		return access()
	}()

	notFound := errors.Is(err, raft.ErrLogNotFound) || errors.Is(err, raftboltdb.ErrKeyNotFound)
	if err == nil || notFound || g.closed.Load() {
		return err
	}

	return g.fail(op, err)
}

func (g *guard) fail(op string, err error) error {
	err = fmt.Errorf("%w: %s: %w", ErrStorage, op, err)
	if g.firstErr.CompareAndSwap(nil, &err) {
		g.failed <- err
	}
	return err
}

// accessOrExit is like access, for accesses after whose failure raft would panic. It ends raft's
// goroutine instead, which still runs its deferred calls. The member is about to stop anyway.
func (g *guard) accessOrExit(op string, access func() error) error {
	err := g.access(op, access)
	if errors.Is(err, ErrStorage) && g.running.Load() {
		runtime.Goexit()
	}
	return err
}

// FirstIndex implements [raft.LogStore].
func (g *guard) FirstIndex() (index uint64, err error) {
	err = g.access("first index", func() error {
		index, err = g.logs.FirstIndex()
		return err
	})
	return index, err
}

// LastIndex implements [raft.LogStore].
func (g *guard) LastIndex() (index uint64, err error) {
	err = g.access("last index", func() error {
		index, err = g.logs.LastIndex()
		return err
	})
	return index, err
}

// GetLog implements [raft.LogStore]. An entry that is damaged, or missing from the middle of
// the log, is a storage error. If the newest snapshot covers it, GetLog reports it as not
// found, and raft sends the snapshot instead.
func (g *guard) GetLog(index uint64, log *raft.Log) error {
	return g.accessOrExit("read log", func() error {
		err := g.read(index, log)
		switch {
		case err == nil:
			return nil
		case errors.Is(err, ErrDamaged) && index <= g.snapshotIndex.Load():
			g.log.Error(
				"an old entry of the log is damaged; followers that need it get a snapshot. Check the disk",
				"error", err)
			return raft.ErrLogNotFound
		case errors.Is(err, ErrDamaged):
			return fmt.Errorf("%w; %s", err, RejoinAdvice)
		case !errors.Is(err, raft.ErrLogNotFound) || index <= g.snapshotIndex.Load():
			return err
		}

		first, ferr := g.logs.FirstIndex()
		last, lerr := g.logs.LastIndex()
		inRange := first <= index && index <= last
		if ferr != nil || lerr != nil || inRange {
			return fmt.Errorf("%w: entry %d is missing from a log of %d to %d; %s",
				ErrDamaged, index, first, last, RejoinAdvice)
		}

		return err
	})
}

// read reads an entry. An error counts as damage, unless it comes from the operating system.
func (g *guard) read(index uint64, log *raft.Log) (err error) {
	defer RecoverAsDamage(&err, fmt.Sprintf("entry %d of the log", index))
	err = g.logs.GetLog(index, log)
	switch _, system := errors.AsType[syscall.Errno](err); {
	case system, errors.Is(err, raft.ErrLogNotFound):
		return err
	case err != nil:
		return fmt.Errorf("%w: entry %d of the log: %w", ErrDamaged, index, err)
	case log.Index != index:
		return fmt.Errorf("%w: entry %d of the log says that it is entry %d", ErrDamaged, index, log.Index)
	}

	return checkEntry(log)
}

// StoreLog implements [raft.LogStore].
func (g *guard) StoreLog(log *raft.Log) error { return g.StoreLogs([]*raft.Log{log}) }

// StoreLogs implements [raft.LogStore]. Refusing entries for lack of space is no storage
// error, since nothing was written. Raft's own records are small and may use the reserve, so
// that there is a leader even while disks are full. Entries that replace deleted ones may use
// it too, because raft would assume that the deleted ones still exist.
func (g *guard) StoreLogs(logs []*raft.Log) error {
	if !g.replacingTail.Load() {
		if err := g.checkEntries(logs); err != nil {
			return err
		}
	}

	return g.access("write log", func() error {
		for _, l := range logs {
			addChecksum(l)
		}

		if err := g.logs.StoreLogs(logs); err != nil {
			return err
		}

		g.replacingTail.Store(false)
		g.growth.addEntries(logs)
		return g.raiseHighWater(logs)
	})
}

// checkEntries refuses damaged entries, and commands while the disk is almost full.
func (g *guard) checkEntries(logs []*raft.Log) error {
	if slices.ContainsFunc(logs, func(l *raft.Log) bool { return l.Type == raft.LogCommand }) {
		if err := g.CheckSpace(); err != nil {
			return err
		}
	}

	for _, l := range logs {
		if err := checkEntry(l); err != nil {
			return err
		}
	}

	return nil
}

// DeleteRange implements [raft.LogStore].
func (g *guard) DeleteRange(from, to uint64) error {
	return g.access("shorten log", func() error {
		if err := g.lowerHighWater(from, to); err != nil {
			return err
		}
		return g.logs.DeleteRange(from, to)
	})
}

// IsMonotonic implements [raft.MonotonicLogStore]. Raft empties such a log after installing a
// snapshot. In other logs it keeps the entries from before the snapshot, followed by a gap.
// They may never have been committed, and this member would send them to others as a leader.
func (g *guard) IsMonotonic() bool { return true }

// Set implements [raft.StableStore].
func (g *guard) Set(key, value []byte) error {
	return g.accessOrExit("write vote", func() error { return g.stableStore.Set(key, value) })
}

// Get implements [raft.StableStore].
func (g *guard) Get(key []byte) (value []byte, err error) {
	err = g.accessOrExit("read vote", func() error {
		value, err = g.stableStore.Get(key)
		return err
	})
	return value, err
}

// SetUint64 implements [raft.StableStore].
func (g *guard) SetUint64(key []byte, value uint64) error {
	return g.accessOrExit("write term", func() error { return g.stableStore.SetUint64(key, value) })
}

// GetUint64 implements [raft.StableStore].
func (g *guard) GetUint64(key []byte) (value uint64, err error) {
	err = g.accessOrExit("read term", func() error {
		value, err = g.stableStore.GetUint64(key)
		return err
	})
	return value, err
}

// appliedKey is the key in the stable store for the index of the last entry that this member has
// applied.
const appliedKey = "bcm.applied"

// Applied returns the index of the last entry that this member had applied, or 0.
func (g *guard) Applied() (index uint64, err error) {
	err = g.access("read applied", func() error {
		index, err = g.stableStore.GetUint64([]byte(appliedKey))
		return err
	})
	if errors.Is(err, raftboltdb.ErrKeyNotFound) {
		return 0, nil
	}

	return index, err
}

// SetApplied stores the index of the last applied entry.
func (g *guard) SetApplied(index uint64) error {
	return g.access("write applied", func() error { return g.stableStore.SetUint64([]byte(appliedKey), index) })
}
