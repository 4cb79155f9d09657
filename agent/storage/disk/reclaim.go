package disk

import (
	"errors"
	"os"
	"path/filepath"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/internal/filename"
	"bcm/internal/remove"
)

func (s *Store) purgedDir() string { return filepath.Join(s.dir, "bcm-purged") }

// loadReclaims reads the reclaims and tombstones at start, and completes an interrupted purge.
func (s *Store) loadReclaims() (err error) {
	s.reclaims, err = backend.OpenReclaims(backend.ReclaimsConfig{
		Dir:         s.dir,
		KeepDeleted: s.opt.KeepDeleted,
		MinAge:      s.opt.MinAge,
		Now:         func() time.Time { return s.now() },
		Age:         func(now time.Time, at int64) time.Duration { return s.clock.age(now, at) },
		Log:         s.log,
	})
	if err != nil {
		return err
	}

	for _, ns := range s.reclaims.Namespaces() {
		s.ensureNamespace(ns)
	}

	if err := errors.Join(remove.Tree(s.purgedDir()), s.finishOldPurge()); err != nil {
		s.log.Error("could not remove the rest of an old copy", "error", err)
	}

	return nil
}

// finishOldPurge removes the purgedDir of versions up to 0.11.0. Only a blob proves that it is not a person's folder.
func (s *Store) finishOldPurge() error {
	dir := filepath.Join(s.dir, "purged")
	paths, unreadable := filename.Glob(dir, "??/*")
	for _, path := range paths {
		if _, err := s.headerAt(path); err == nil {
			return remove.Tree(dir)
		}
	}

	return unreadable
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

// StartCountdown records a reclaim, unless the store knows it already.
func (s *Store) StartCountdown(ns string, fence fsm.Fence) error {
	if err := blob.CheckNamespace(ns); err != nil {
		return err
	}
	if s.reclaims.Started(ns, fence) {
		return nil
	}

	unlock := s.lockAllCommits()
	defer unlock()

	var newest int64
	s.mu.Lock()
	for _, e := range s.ensureNamespaceLocked(ns).blobs {
		newest = max(newest, e.created)
	}
	s.mu.Unlock()

	return s.reclaims.Start(ns, fence, newest)
}

// CancelCountdown takes back the reclaim of a namespace. When it returns, the namespace is either purged
// already, or stays.
func (s *Store) CancelCountdown(ns string) error {
	lock := s.commitLock(ns, "")
	lock.Lock()
	defer lock.Unlock()

	return s.reclaims.Cancel(ns)
}

// Purge deletes all blobs of a reclaimed namespace whose countdown has ended.
func (s *Store) Purge(ns string) error {
	err := remove.Tree(s.purgedDir())
	if isUnreadable(err) { // the rest of an earlier purge must not block all others
		err = s.setAside(s.purgedDir(), err)
	}
	if err != nil {
		return err
	}
	if err := s.detach(ns); err != nil {
		return err
	}

	errTombstone := s.reclaims.SaveTombstone(ns)
	errBlobs := remove.Tree(s.purgedDir())
	if errTombstone != nil { // the disk may have been too full
		errTombstone = s.reclaims.SaveTombstone(ns)
	}

	scrub := &scrubRun{store: s, ns: ns}

	return errors.Join(errTombstone, errBlobs, ignoreMissing(os.Remove(scrub.path())))
}

// detach takes all blobs of a namespace out of the store in one step. If a crash left some of them,
// a repository that moves back could find indexes of data that is gone.
func (s *Store) detach(ns string) error {
	unlock := s.lockAllCommits()
	defer unlock()

	if !s.reclaims.Countdown(ns).Due {
		return backend.ErrNotDue
	}

	// On a full disk, the ledger has no room to record the deletions until the blobs are gone. Then
	// a restart counts the blobs as lost, and the old copy shows up again for a user to reclaim.
	for _, b := range s.list(ns, "", time.Time{}) {
		s.ledger.record('-', ns, b.Name)
	}

	for _, name := range s.Lost(ns) {
		s.ledger.record('-', ns, name)
	}

	s.ledger.recordKey(ns, [32]byte{})

	if err := ignoreMissing(os.Rename(filepath.Join(s.blobsDir(), ns), s.purgedDir())); err != nil {
		return err
	}

	s.mu.Lock()
	sp := s.namespaces[ns]
	sp.blobs, sp.lost = map[string]entry{}, map[string]string{}
	sp.used, sp.damagedFiles = 0, 0
	sp.digest = 0
	sp.key = [32]byte{}
	s.reclaims.MarkPurged(ns)
	s.mu.Unlock()

	return syncDir(s.blobsDir())
}

// PurgedAfter reports whether a namespace is empty because of a reclaim after the given fence.
func (s *Store) PurgedAfter(ns string, fence fsm.Fence) bool {
	return fence.Less(s.reclaims.Purged(ns, int64(s.Stored(ns).Blobs)))
}
