package disk

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"bcm/agent"
	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/fsm/usage"
)

// errNotDue is returned for a namespace that the store still has to keep.
var errNotDue = errors.New("the namespace is not due for deletion")

// release records that the cluster no longer needs a namespace. Times are nanoseconds since 1970.
type release struct {
	Epoch  uint64 `json:"epoch"`
	Index  uint64 `json:"index"`
	At     int64  `json:"at"`     // when the store learnt of the release
	Newest int64  `json:"newest"` // when the youngest blob was stored
}

func (r *release) fence() fsm.Fence { return fsm.Fence{Epoch: r.Epoch, Index: r.Index} }

func (s *Store) releasePath(ns string) string { return filepath.Join(s.dir, "release-"+ns+".json") }
func (s *Store) purgedDir() string            { return filepath.Join(s.dir, "purged") }

// loadReleases reads the releases at start, and completes an interrupted purge.
func (s *Store) loadReleases() error {
	for ns, sp := range s.namespaces {
		data, err := os.ReadFile(s.releasePath(ns))
		if errors.Is(err, os.ErrNotExist) {
			continue
		}

		r := new(release)
		if err != nil || json.Unmarshal(data, r) != nil || r.At == 0 {
			s.log.Warn("ignoring an unreadable release; its countdown starts again", "namespace", ns)
			continue
		}

		sp.release = r
	}

	if err := os.RemoveAll(s.purgedDir()); err != nil {
		s.log.Error("could not remove the rest of an old copy", "error", err)
	}

	return nil
}

// releaseOf returns the release of a namespace, nil if it has none.
func (s *Store) releaseOf(ns string) *release {
	s.mu.RLock()
	defer s.mu.RUnlock()

	if sp := s.namespaces[ns]; sp != nil {
		return sp.release
	}

	return nil
}

// lockAllCommits takes all commit locks, so that no blob appears or disappears until the returned
// function is called.
func (s *Store) lockAllCommits() (unlock func()) {
	for i := range s.commitLocks {
		s.commitLocks[i].Lock()
	}

	return func() {
		for i := range s.commitLocks {
			s.commitLocks[i].Unlock()
		}
	}
}

// StartCountdown records a release, unless the store knows it already.
func (s *Store) StartCountdown(ns string, fence fsm.Fence) error {
	if err := blob.CheckNamespace(ns); err != nil {
		return err
	}

	r := s.releaseOf(ns)
	if r != nil && r.fence() == fence {
		return nil
	}

	unlock := s.lockAllCommits()
	defer unlock()

	r = &release{
		Epoch: fence.Epoch,
		Index: fence.Index,
		At:    s.now().UnixNano(),
	}

	s.mu.Lock()
	sp := s.ensureNamespaceLocked(ns)
	for _, e := range sp.blobs {
		r.Newest = max(r.Newest, e.created)
	}

	sp.release = r // even if the disk is too full for the file
	s.mu.Unlock()

	s.log.Info("old copy released", "namespace", ns, "kept_until", s.countdown(r, s.now()).Until.Time())

	data, err := json.Marshal(r)
	if err != nil {
		return err
	}

	return agent.WriteFile(s.releasePath(ns), data, 0o600)
}

// countdown returns how long a released namespace is kept: like a deleted blob, and until all its
// blobs have reached the minimum age.
func (s *Store) countdown(r *release, now time.Time) usage.Countdown {
	if r == nil {
		return usage.Countdown{}
	}

	left := s.opt.KeepDeleted - s.clock.age(now, r.At)
	if r.Newest != 0 {
		left = max(left, s.opt.MinAge-s.clock.age(now, r.Newest))
	}

	return usage.Countdown{
		Release: r.fence(),
		Until:   fsm.At(now.Add(left).Truncate(time.Second)),
		Due:     left <= 0,
	}
}

// Retain takes back the release of a namespace. When it returns, the namespace is either purged
// already, or stays.
func (s *Store) Retain(ns string) error {
	lock := s.commitLock(ns, "")
	lock.Lock()
	defer lock.Unlock()

	return s.dropRelease(ns)
}

// dropRelease is Retain for callers that hold any commit lock.
func (s *Store) dropRelease(ns string) error {
	if s.releaseOf(ns) == nil {
		return nil
	}
	if err := errors.Join(ignoreMissing(os.Remove(s.releasePath(ns))), syncDir(s.dir)); err != nil {
		return fmt.Errorf("storage: %w", err)
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	s.namespaces[ns].release = nil

	return nil
}

// Purge deletes all blobs of a released namespace whose countdown has ended.
func (s *Store) Purge(ns string) error {
	if err := os.RemoveAll(s.purgedDir()); err != nil {
		return err
	}

	r := s.releaseOf(ns)
	if err := s.detach(ns); err != nil {
		return err
	}

	errTombstone := s.writeTombstone(ns, r)
	errBlobs := os.RemoveAll(s.purgedDir())
	if errTombstone != nil { // the disk may have been too full
		errTombstone = s.writeTombstone(ns, r)
	}

	scrub := &scrubRun{store: s, ns: ns}

	return errors.Join(errTombstone, errBlobs, ignoreMissing(os.Remove(scrub.path())))
}

// detach takes all blobs of a namespace out of the store in one step. If a crash left some of them,
// a repository that moves back could find indexes of data that is gone.
func (s *Store) detach(ns string) error {
	unlock := s.lockAllCommits()
	defer unlock()

	if !s.countdown(s.releaseOf(ns), s.now()).Due {
		return errNotDue
	}

	// On a full disk, the ledger has no room to record the deletions until the blobs are gone. Then
	// a restart counts the blobs as lost, and the old copy shows up again for a user to release.
	blobs, err := s.List(ns, "", time.Time{})
	if err != nil {
		return err
	}

	for _, b := range blobs {
		s.ledger.record('-', ns, b.Name)
	}

	for _, name := range s.Lost(ns) {
		s.ledger.record('-', ns, name)
	}

	if err := ignoreMissing(os.Rename(filepath.Join(s.blobsDir(), ns), s.purgedDir())); err != nil {
		return err
	}

	s.mu.Lock()
	sp := s.namespaces[ns]
	sp.blobs, sp.lost = map[string]entry{}, map[string]string{}
	sp.used, sp.damagedFiles = 0, 0
	sp.tombstone = sp.release.fence()
	s.mu.Unlock()

	return syncDir(s.blobsDir())
}

// A tombstone is the release under which a namespace was purged. A cluster that goes back to an
// older state learns from it that the data has moved. It counts only while the namespace is empty.

func (s *Store) tombstonesDir() string { return filepath.Join(s.dir, "tombstones") }

// loadTombstones reads the tombstones at start.
func (s *Store) loadTombstones() error {
	files, err := os.ReadDir(s.tombstonesDir())
	if ignoreMissing(err) != nil {
		return fmt.Errorf("storage: %w", err)
	}

	for _, file := range files {
		var r release
		data, err := os.ReadFile(filepath.Join(s.tombstonesDir(), file.Name()))
		if err != nil || json.Unmarshal(data, &r) != nil || blob.CheckNamespace(file.Name()) != nil {
			s.log.Warn("ignoring a file that is not a tombstone", "file", file.Name())
			continue
		}

		s.ensureNamespace(file.Name()).tombstone = r.fence()
	}

	return nil
}

func (s *Store) writeTombstone(ns string, r *release) error {
	data, err := json.Marshal(r)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(s.tombstonesDir(), 0o700); err != nil {
		return err
	}

	return agent.WriteFile(filepath.Join(s.tombstonesDir(), ns), data, 0o600)
}

// purged returns the tombstone of an empty namespace. The caller holds the store's lock.
func (sp *namespace) purged() fsm.Fence {
	if sp == nil || len(sp.blobs) > 0 {
		return fsm.Fence{}
	}

	return sp.tombstone
}

// PurgedAfter reports whether a namespace is empty because of a release after the given fence.
func (s *Store) PurgedAfter(ns string, fence fsm.Fence) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()

	return fence.Less(s.namespaces[ns].purged())
}
