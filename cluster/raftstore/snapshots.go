package raftstore

import (
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"bcm/internal/filename"
	"bcm/internal/remove"
)

const (
	incompleteSuffix = ".tmp"  // suffix of a snapshot's directory until it is complete
	spaceCheckBytes  = 4 << 20 // the free space is checked each time after writing so many bytes
)

// snapshotStore is a [raft.FileSnapshotStore] that refuses snapshots for which the disk has no room,
// and deletes incomplete ones.
type snapshotStore struct {
	*raft.FileSnapshotStore
	guard *guard
	dir   string
	size  atomic.Int64 // of the newest snapshot

	// mu guards writing. It is held from the creation of a snapshot until its name is in writing,
	// so that deleteIncomplete never takes a new snapshot for an abandoned one.
	mu      sync.Mutex
	writing map[string]bool // names of snapshots that are being written
}

// openSnapshots opens the snapshots in a data directory. It first deletes incomplete ones of an
// earlier process.
func openSnapshots(dir string, g *guard, log hclog.Logger) (*snapshotStore, error) {
	s := &snapshotStore{
		guard:   g,
		dir:     filepath.Join(dir, snapshotDir),
		writing: map[string]bool{},
	}
	if err := s.deleteIncomplete(); err != nil {
		return nil, err
	}

	var err error
	if s.FileSnapshotStore, err = raft.NewFileSnapshotStoreWithLogger(dir, KeepSnapshots, log); err != nil {
		return nil, err
	}

	all, err := s.List()
	if err != nil {
		return nil, err
	}

	if len(all) > 0 {
		g.snapshotIndex.Store(all[0].Index)
		s.size.Store(all[0].Size)
	}

	return s, nil
}

// Create implements [raft.SnapshotStore]. Snapshots may use most of the reserve, since a new
// snapshot lets raft delete old entries of the log.
func (s *snapshotStore) Create(version raft.SnapshotVersion, index, term uint64, members raft.Configuration, at uint64,
	trans raft.Transport) (raft.SnapshotSink, error) {
	var size int64 // an estimate: the size of the last one
	all, err := s.List()
	if err == nil && len(all) > 0 {
		size = all[0].Size
	}
	if err := s.checkSpace(size); err != nil {
		return nil, err
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	sink, err := s.FileSnapshotStore.Create(version, index, term, members, at, trans)
	if err != nil {
		return nil, errors.Join(err, s.deleteIncomplete())
	}

	s.writing[sink.ID()] = true
	return &snapshotSink{
		SnapshotSink: sink,
		store:        s,
		index:        index,
		entries:      s.guard.growth.entries.Load(),
		bytes:        s.guard.growth.bytes.Load(),
	}, nil
}

func (s *snapshotStore) checkSpace(bytes int64) error {
	if err := s.guard.checkSpaceFor(bytes, s.guard.reserve/snapshotReserveDivisor); err != nil {
		return fmt.Errorf("no room for a snapshot of %d MiB: %w", bytes>>20, err)
	}
	return nil
}

// snapshotID matches the names that raft gives to snapshots: term, index and milliseconds.
var snapshotID = regexp.MustCompile(`^\d+-\d+-\d{5,}$`)

// deleteIncomplete deletes incomplete snapshots that are not being written.
func (s *snapshotStore) deleteIncomplete() error {
	all, err := filename.Glob(s.dir, "*"+incompleteSuffix)
	if err != nil {
		return err
	}

	var errs []error
	for _, path := range all {
		id := strings.TrimSuffix(filepath.Base(path), incompleteSuffix)
		if snapshotID.MatchString(id) && !s.writing[id] {
			errs = append(errs, remove.Tree(path))
		}
	}

	return errors.Join(errs...)
}

// finish deletes incomplete snapshots. Call it when a snapshot is completed or cancelled.
func (s *snapshotStore) finish(id string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.writing, id)
	return s.deleteIncomplete()
}

// snapshotSink is a snapshot that is being written.
type snapshotSink struct {
	raft.SnapshotSink
	store          *snapshotStore
	index          uint64
	uncheckedBytes int   // since the free space was checked
	size           int64 // total size

	entries, bytes   int64 // growth of the log up to this snapshot
	growthSubtracted bool  // entries and bytes were subtracted from the guard's growth
}

// Write implements [io.Writer].
func (s *snapshotSink) Write(b []byte) (int, error) {
	s.size += int64(len(b))
	if s.uncheckedBytes += len(b); s.uncheckedBytes >= spaceCheckBytes {
		s.uncheckedBytes = 0
		if err := s.store.checkSpace(int64(len(b))); err != nil {
			return 0, err
		}
	}

	return s.SnapshotSink.Write(b)
}

// Close implements [io.Closer]. It completes the snapshot. The state machine calls it, and raft
// calls it again.
func (s *snapshotSink) Close() error {
	err := s.SnapshotSink.Close()
	if err == nil && !s.growthSubtracted {
		s.growthSubtracted = true
		s.store.guard.snapshotIndex.Store(s.index)
		s.store.guard.growth.add(-s.entries, -s.bytes)
		s.store.size.Store(s.size)
	}

	return errors.Join(err, s.store.finish(s.ID()))
}

// Cancel implements [raft.SnapshotSink]. The method of raft's own sink deletes nothing while the
// disk is full.
func (s *snapshotSink) Cancel() error {
	return errors.Join(s.SnapshotSink.Cancel(), s.store.finish(s.ID()))
}

// growth is how much the log has grown since the newest snapshot.
type growth struct{ entries, bytes atomic.Int64 }

func (g *growth) add(entries, bytes int64) {
	g.entries.Add(entries)
	g.bytes.Add(bytes)
}

func (g *growth) addEntries(logs []*raft.Log) {
	var bytes int64
	for _, l := range logs {
		bytes += int64(len(l.Data) + entryOverhead)
	}
	g.add(int64(len(logs)), bytes)
}
