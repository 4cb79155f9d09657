package backend

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/fsm/table"
)

// Disks and buckets record which namespaces the cluster has marked for deletion, and which were
// deleted, in these files:
//
//	{dir}/release-{namespace}.json  since when the cluster no longer needs a namespace
//	{dir}/tombstones/{namespace}    the reclaim under which a namespace was deleted
//
// A cluster that goes back to an older state learns from a tombstone that the data has moved. It
// counts only while the namespace is empty.

// ErrNotDue is returned for a namespace that the store still has to keep.
var ErrNotDue = errors.New("the namespace is not due for deletion")

// ReclaimsConfig configures a [Reclaims]. All fields are required.
type ReclaimsConfig struct {
	Dir                 string
	KeepDeleted, MinAge time.Duration
	Now                 func() time.Time
	// Age returns how much time has passed from at, in nanoseconds since 1970, until now.
	Age func(now time.Time, at int64) time.Duration
	Log hclog.Logger
}

// Reclaims holds the reclaims and tombstones of a store. Its methods are safe for concurrent use. The
// caller must keep blobs from appearing in a namespace while it starts a countdown or purges.
type Reclaims struct {
	cfg ReclaimsConfig

	mu         sync.RWMutex
	reclaims   map[string]record // by namespace
	tombstones map[string]record
}

// record is a reclaim as it is stored. Times are nanoseconds since 1970.
type record struct {
	Epoch  uint64 `json:"epoch"`
	Index  uint64 `json:"index"`
	At     int64  `json:"at"`     // when the store learnt of the release
	Newest int64  `json:"newest"` // when the youngest blob was stored

	endedAt table.Time // see [Reclaims.EndCountdowns]
}

func (r record) fence() fsm.Fence { return fsm.Fence{Epoch: r.Epoch, Index: r.Index} }

// OpenReclaims reads the reclaims and tombstones. It logs and ignores unreadable ones.
func OpenReclaims(cfg ReclaimsConfig) (s *Reclaims, err error) {
	s = &Reclaims{cfg: cfg}
	if s.reclaims, err = s.readAll(cfg.Dir, "release-", ".json"); err != nil {
		return nil, err
	}
	if s.tombstones, err = s.readAll(s.tombstonesDir(), "", ""); err != nil {
		return nil, err
	}

	return s, nil
}

// readAll reads the files of a directory that are named after a namespace.
func (s *Reclaims) readAll(dir, prefix, suffix string) (map[string]record, error) {
	files, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		if dir != s.tombstonesDir() {
			return nil, fmt.Errorf("storage: %w", err)
		}
		s.cfg.Log.Warn("ignoring tombstones that can't be listed", "error", err)
	}

	all := map[string]record{}
	for _, file := range files {
		ns, matches := strings.CutPrefix(strings.TrimSuffix(file.Name(), suffix), prefix)
		if !matches || !file.Type().IsRegular() {
			continue
		}

		var r record
		path := filepath.Join(dir, file.Name())
		data, err := os.ReadFile(path)
		if errors.Join(err, json.Unmarshal(data, &r), blob.CheckNamespace(ns)) != nil || r.At == 0 {
			s.cfg.Log.Warn("ignoring an unreadable release or tombstone", "file", path)
			continue
		}

		all[ns] = r
	}

	return all, nil
}

func (s *Reclaims) reclaimPath(ns string) string {
	return filepath.Join(s.cfg.Dir, "release-"+ns+".json")
}
func (s *Reclaims) tombstonesDir() string { return filepath.Join(s.cfg.Dir, "tombstones") }

// Namespaces returns the namespaces that have a reclaim or a tombstone. One with both comes twice.
func (s *Reclaims) Namespaces() []string {
	s.mu.RLock()
	defer s.mu.RUnlock()

	return slices.AppendSeq(slices.Collect(maps.Keys(s.reclaims)), maps.Keys(s.tombstones))
}

func (s *Reclaims) reclaim(ns string) (record, bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()

	r, ok := s.reclaims[ns]
	return r, ok
}

// Started reports whether the countdown of this reclaim is running.
func (s *Reclaims) Started(ns string, fence fsm.Fence) bool {
	r, ok := s.reclaim(ns)
	return ok && r.fence() == fence
}

// Start starts the countdown of a reclaim. newest is when the namespace's youngest blob was stored,
// in nanoseconds since 1970. The countdown runs even if the disk is too full for its file.
func (s *Reclaims) Start(ns string, fence fsm.Fence, newest int64) error {
	r := record{
		Epoch:  fence.Epoch,
		Index:  fence.Index,
		At:     s.cfg.Now().UnixNano(),
		Newest: newest,
	}

	s.mu.Lock()
	s.reclaims[ns] = r
	s.mu.Unlock()

	s.cfg.Log.Info("old copy released", "namespace", ns, "kept_until", s.Countdown(ns).Until.Time())

	return write(s.reclaimPath(ns), r)
}

// Countdown returns how long a reclaimed namespace is kept: like a deleted blob, and until all its
// blobs have reached the minimum age. It is zero for a namespace without a reclaim.
func (s *Reclaims) Countdown(ns string) fsm.ReclaimCountdown {
	r, ok := s.reclaim(ns)
	if !ok {
		return fsm.ReclaimCountdown{}
	}

	if r.endedAt != 0 {
		return fsm.ReclaimCountdown{Reclaim: r.fence(), Until: r.endedAt, Due: true}
	}

	now := s.cfg.Now()
	left := s.cfg.KeepDeleted - s.cfg.Age(now, r.At)
	if r.Newest != 0 {
		left = max(left, s.cfg.MinAge-s.cfg.Age(now, r.Newest))
	}

	return fsm.ReclaimCountdown{
		Reclaim: r.fence(),
		Until:   table.At(now.Add(left).Truncate(time.Second)),
		Due:     left <= 0,
	}
}

// EndCountdowns makes the present reclaims due, until the next start of the store.
func (s *Reclaims) EndCountdowns() {
	now := table.At(s.cfg.Now())
	s.mu.Lock()
	defer s.mu.Unlock()

	for ns, r := range s.reclaims {
		r.endedAt = now
		s.reclaims[ns] = r
	}
}

// Cancel durably takes back the reclaim of a namespace, if it has one.
func (s *Reclaims) Cancel(ns string) error {
	if _, ok := s.reclaim(ns); !ok {
		return nil
	}

	err := os.Remove(s.reclaimPath(ns))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("storage: %w", err)
	}

	dir, err := os.Open(s.cfg.Dir)
	if err == nil {
		err = errors.Join(dir.Sync(), dir.Close())
	}
	if err != nil {
		return fmt.Errorf("storage: %w", err)
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	delete(s.reclaims, ns)

	return nil
}

// MarkPurged makes the reclaim of a namespace its tombstone, in memory.
func (s *Reclaims) MarkPurged(ns string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.tombstones[ns] = s.reclaims[ns]
}

// SaveTombstone writes the tombstone that [Reclaims.MarkPurged] has set.
func (s *Reclaims) SaveTombstone(ns string) error {
	if err := os.MkdirAll(s.tombstonesDir(), 0o700); err != nil {
		return err
	}

	s.mu.RLock()
	r := s.tombstones[ns]
	s.mu.RUnlock()

	return write(filepath.Join(s.tombstonesDir(), ns), r)
}

// Purged returns the reclaim under which a namespace was deleted. It is zero if the namespace has
// blobs again.
func (s *Reclaims) Purged(ns string, blobs int64) fsm.Fence {
	if blobs > 0 {
		return fsm.Fence{}
	}

	s.mu.RLock()
	defer s.mu.RUnlock()

	return s.tombstones[ns].fence()
}

func write(path string, r record) error {
	data, err := json.Marshal(r)
	if err != nil {
		return err
	}

	return agent.WriteFile(path, data, 0o600)
}
