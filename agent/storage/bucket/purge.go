package bucket

import (
	"context"
	"strings"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/bucket/index"
	"bcm/fsm"
)

// A purge deletes all blobs of a namespace that the cluster has reclaimed, such as the old copy of a repository
// that has moved. It is allowed only after a countdown, which any new blob cancels; see [backend.Reclaims].

// purgeBatch is the number of deletions that a purge notes at once.
const purgeBatch = 1000

// StartCountdown implements [backend.Purger].
func (s *Store) StartCountdown(ns string, fence fsm.Fence) error {
	if err := blob.CheckNamespace(ns); err != nil {
		return err
	}
	if s.reclaims.Started(ns, fence) {
		return nil
	}
	if err := s.checkOwner(); err != nil {
		return err
	}

	commits := s.commitLock(ns)
	commits.Lock()
	defer commits.Unlock()

	var newest int64
	for o, err := range s.index.All(ns, "") {
		if err != nil {
			return err
		}
		if o.InUse() {
			newest = max(newest, o.ExistsSince().UnixNano())
		}
	}

	return s.reclaims.Start(ns, fence, newest)
}

// CancelCountdown implements [backend.Purger].
func (s *Store) CancelCountdown(ns string) error {
	commits := s.commitLock(ns)
	commits.RLock()
	defer commits.RUnlock()

	return s.reclaims.Cancel(ns)
}

// Purge implements [backend.Purger]. It notes the deletion of all blobs; each object is removed when
// its lock has ended.
func (s *Store) Purge(ns string) error {
	if err := s.checkOwner(); err != nil {
		return err
	}

	commits := s.commitLock(ns)
	commits.Lock()
	defer commits.Unlock()

	if !s.reclaims.Countdown(ns).Due {
		return backend.ErrNotDue
	}

	// Packs go last. If a crash interrupts the purge and the repository later moves back here, it must not
	// find index blobs that refer to deleted packs.
	isPack := func(name string) bool { return strings.HasPrefix(name, "p") || strings.HasPrefix(name, "q") }
	if err := s.discardAll(ns, func(name string) bool { return !isPack(name) }); err != nil {
		return err
	}
	if err := s.discardAll(ns, isPack); err != nil {
		return err
	}

	s.reclaims.MarkPurged(ns)

	return s.reclaims.SaveTombstone(ns)
}

// discardAll discards the blobs of a namespace whose names match.
func (s *Store) discardAll(ns string, matches func(name string) bool) error {
	var names []string
	for o, err := range s.index.All(ns, "") {
		if err != nil {
			return err
		}
		if o.IsDeleted() || !matches(o.Name) {
			continue
		}

		if names = append(names, o.Name); len(names) == purgeBatch {
			if err := s.discard(ns, names); err != nil {
				return err
			}

			names = names[:0]
		}
	}

	return s.discard(ns, names)
}

// discard notes the deletion of some blobs in one step. The names must be sorted, because their mutexes are
// taken in that order.
func (s *Store) discard(ns string, names []string) error {
	ctx, cancel := context.WithTimeout(s.lifetime, s.opt.Patience)
	defer cancel()

	var discarded []index.Object
	for _, name := range names {
		unlock, err := s.index.Lock(ctx, ns, name)
		if err != nil {
			return s.classify(err)
		}
		defer unlock()

		o, found, err := s.index.Current(ns, name)
		if err != nil {
			return err
		}

		if found {
			o.Deleted, o.Discarded = s.now(), true
			if o.IsMissing() {
				o.Lost = "purged" // if left as missing, the blob would be restored when the bucket shows it again
			}

			discarded = append(discarded, o)
		}
	}

	return s.index.Put(discarded...)
}

// PurgedAfter implements [backend.Purger].
func (s *Store) PurgedAfter(ns string, fence fsm.Fence) bool {
	return fence.Less(s.reclaims.Purged(ns, s.index.Totals(ns).Blobs))
}

// KeepDeleted implements [backend.Purger].
func (s *Store) KeepDeleted() time.Duration { return s.opt.KeepDeleted }

// Expired implements [backend.Backend].
func (s *Store) Expired(ns string) (backend.Expired, error) { return s.worker.Expired(ns) }

// SetPermits implements [backend.Purger].
func (s *Store) SetPermits(p backend.Permits) { s.worker.SetPermits(p) }

// Reap implements [backend.Purger]. It leaves the work to [Store.Maintain], which removes each object as soon
// as that is allowed: a caller can't wait for one request per object.
func (s *Store) Reap() (int, error) { return 0, nil }
