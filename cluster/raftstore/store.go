package raftstore

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	bbolterrors "go.etcd.io/bbolt/errors"

	"bcm/internal/filename"
)

// Files of a data directory, besides its metadata.
const (
	voteFile        = "raft.db" // term and vote; also the log, if it is kept by raft-boltdb
	walDir          = "wal"     // the log, if it is kept by raft-wal
	walMeta         = "wal-meta.db"
	snapshotDir     = "snapshots" // the name is fixed by raft
	fileLockTimeout = 2 * time.Second
)

// KeepSnapshots is the number of snapshots that are kept.
const KeepSnapshots = 2

// DefaultReserve is the default of [Config.Reserve].
const DefaultReserve = 256 << 20

// Formats of the log.
const (
	Bolt = "bolt" // a B+tree in one file; the default of new directories
	WAL  = "wal"  // segments with checksums
)

// Config says which files to open.
type Config struct {
	Dir     string // the member's data directory, prepared by [Create]
	Cluster string // cluster id
	ID      string // node id of the member
	Log     string // [Bolt] or [WAL]; empty for what the directory has, or else the default
	Reserve int64  // bytes to keep free; with less free space, changes are refused

	// mayLoseLastWrite is for a recovery, which takes whatever is left.
	mayLoseLastWrite bool

	MeasureSpace func(dir string) (Space, error) // measures the file system; usually [MeasureSpace]
	// InjectFault lets tests inject errors. If it is not nil, it is called before each access, and its
	// error fails the access.
	InjectFault func(op string) error
}

// Store contains the files that raft uses. It implements [raft.StableStore] for term and vote, and
// [raft.LogStore] without a cache; see also [Store.Log].
type Store struct {
	*guard
	cache            *logCache
	snaps            *snapshotStore
	format           int    // of the directory, as last read; see [Store.RaiseFormat]
	lastMissingIndex uint64 // see [boltFile.lastGap]
	closers          []io.Closer
}

// Open opens the files of a member, and creates them at its first start. It returns an error if the
// directory belongs to another member, is in use, or has lost its log.
func Open(cfg Config, log hclog.Logger) (*Store, error) {
	m, err := Load(cfg.Dir)
	if err != nil {
		return nil, err
	}

	cfg.Log = cmp.Or(cfg.Log, m.Log, Bolt)
	if err := m.checkOwner(cfg); err != nil {
		return nil, err
	}
	if err := m.checkLogExists(cfg.Dir); err != nil {
		return nil, err
	}

	s := &Store{}
	path := filepath.Join(cfg.Dir, voteFile)
	if m.Log == Bolt {
		if s.lastMissingIndex, err = prepareBolt(path, cfg, log); err != nil {
			return nil, err
		}
	}

	vote, err := openBolt(path)
	if err != nil {
		return nil, adviseRejoin(err)
	}

	s.closers = append(s.closers, vote)
	var logs raft.LogStore = vote
	if cfg.Log == WAL {
		w, err := openWAL(filepath.Join(cfg.Dir, walDir), log)
		if err != nil {
			return nil, errors.Join(err, s.Close())
		}

		s.closers = append([]io.Closer{w}, s.closers...)
		logs = w
	}

	s.guard = newGuard(cfg, logs, vote, log)
	s.cache = &logCache{guard: s.guard}
	if s.snaps, err = openSnapshots(cfg.Dir, s.guard, log.Named("snapshot")); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	if err := errors.Join(s.checkLog(), s.saveLogStore(cfg, m)); err != nil {
		return nil, errors.Join(err, s.Close())
	}

	return s, nil
}

// Log returns raft's log, with a cache for followers that lag.
func (s *Store) Log() raft.LogStore { return s.cache }

// Snapshots returns the snapshots.
func (s *Store) Snapshots() raft.SnapshotStore { return s.snaps }

// SnapshotSize returns the size of the newest snapshot in bytes, or 0 if there is none.
func (s *Store) SnapshotSize() int64 { return s.snaps.size.Load() }

// Growth returns by how many entries and bytes the log has grown since the newest snapshot.
func (s *Store) Growth() (entries, bytes int64) {
	return s.growth.entries.Load(), s.growth.bytes.Load()
}

// CountReplayed adds entries to [Store.Growth] that were written before the last start.
func (s *Store) CountReplayed(logs []*raft.Log) { s.growth.addEntries(logs) }

// Failed returns a channel that receives the reason why the member must stop.
func (s *Store) Failed() <-chan error { return s.failed }

// RaftStarted must be called when raft begins to use the store.
func (s *Store) RaftStarted() { s.running.Store(true) }

// checkLogExists returns an error if the directory once had a log and has lost it.
func (m Metadata) checkLogExists(dir string) error {
	if m.Log == "" {
		return nil
	}

	need := []string{voteFile}
	if m.Log == WAL {
		need = append(need, filepath.Join(walDir, walMeta), filepath.Join(walDir, "*.wal"))
	}

	for _, pattern := range need {
		found, err := filename.Glob(dir, pattern)
		if err != nil {
			return err
		}

		if len(found) == 0 {
			return fmt.Errorf("%w: %s is missing, although %s says that the log exists; restore the directory, "+
				"or remove the member and join again with an empty one",
				ErrLogGone, filepath.Join(dir, pattern), metadataFile)
		}
	}

	return nil
}

// saveLogStore records in the metadata that a log exists from now on, and how it is kept.
func (s *Store) saveLogStore(cfg Config, m Metadata) error {
	if m.Log != "" {
		return nil
	}
	m.Log = cfg.Log
	return m.Save(cfg.Dir)
}

// checkLog returns an error if entries are missing from the beginning of the log and from the
// newest snapshot, or if the end of the log is gone.
func (s *Store) checkLog() error {
	first, err := s.logs.FirstIndex()
	if err != nil {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}

	snaps, err := s.snaps.List()
	if err != nil {
		return err
	}

	var newest *raft.SnapshotMeta
	var covered uint64
	if len(snaps) > 0 {
		newest = snaps[0]
		covered = newest.Index
	}

	if first > covered+1 {
		return fmt.Errorf("%w: the log begins at %d and the newest snapshot ends at %d; remove the member and join "+
			"again with an empty directory", ErrDamaged, first, covered)
	}
	if err := s.checkHighWater(covered); err != nil {
		return err
	}

	return s.deleteReplaced(newest)
}

func openWAL(dir string, log hclog.Logger) (_ *wal.WAL, err error) {
	defer RecoverAsDamage(&err, dir)

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}

	w, err := wal.Open(dir, wal.WithLogger(log.Named("wal")))
	if err != nil {
		return nil, openError(dir, err)
	}

	return w, nil
}

// openError distinguishes files that cannot be accessed from damaged ones.
func openError(path string, err error) error {
	if errors.Is(err, bbolterrors.ErrTimeout) {
		return fmt.Errorf("%s is in use by another process", path)
	}
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, fs.ErrNotExist) {
		return err
	}

	return fmt.Errorf("%w: %s: %w", ErrDamaged, path, err)
}

// RecoverAsDamage turns a panic into an error that wraps [ErrDamaged], since libraries panic on
// damaged files. It must be deferred.
func RecoverAsDamage(err *error, what string) {
	if p := recover(); p != nil {
		*err = fmt.Errorf("%w: %s: %v", ErrDamaged, what, p)
	}
}

// Close closes all files. Closing twice is harmless.
func (s *Store) Close() error {
	var errs []error
	if s.guard != nil {
		s.closed.Store(true)
		if s.running.Load() {
			errs = append(errs, s.flushHighWater())
		}
	}

	for _, p := range s.closers {
		errs = append(errs, p.Close())
	}

	return errors.Join(errs...)
}
