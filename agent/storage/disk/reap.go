package disk

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"bcm/agent/storage/backend"
)

// expiredBlob is a deleted blob that has been kept for long enough.
type expiredBlob struct {
	blobKey
	deletedBlob
}

// KeepDeleted implements [backend.Purger].
func (s *Store) KeepDeleted() time.Duration { return s.opt.KeepDeleted }

// SetPermits implements [backend.Purger].
func (s *Store) SetPermits(p backend.Permits) {
	s.reapMu.Lock()
	defer s.reapMu.Unlock()

	s.permits = p
}

// Expired implements [backend.Backend].
func (s *Store) Expired(ns string) (all backend.Expired, err error) {
	for _, old := range s.expiredIn(ns) {
		all.Add(ns, old.name, old.deletedAt)
	}

	return all, nil
}

func (s *Store) expiredIn(ns string) (all []expiredBlob) {
	now := s.now()

	s.mu.RLock()
	defer s.mu.RUnlock()

	sp := s.namespaces[ns]
	if sp == nil {
		return nil
	}

	for name, versions := range sp.trash {
		for _, old := range versions {
			if old.waived || s.clock.age(now, old.deletedAt) >= s.opt.KeepDeleted {
				all = append(all, expiredBlob{blobKey{ns, name}, old})
			}
		}
	}

	return all
}

// Reap implements [backend.Purger]. It never destroys a blob before it is expired, even on a full disk: otherwise an
// attacker could destroy old backups by filling the disk.
func (s *Store) Reap() (n int, err error) {
	s.reapMu.Lock()
	defer s.reapMu.Unlock()

	for _, usage := range s.Namespaces() {
		for _, old := range s.expiredIn(usage.Namespace) {
			if !s.permits.Allow(old.ns, old.name, old.deletedAt) {
				continue
			}
			if failure := ignoreMissing(os.Remove(s.trashPath(old.ns, old.name, old.deletedAt))); failure != nil {
				err = errors.Join(err, fmt.Errorf("storage: %w", failure))
				continue
			}

			s.removeDeleted(old.blobKey, old.deletedBlob)
			n++
		}
	}

	return n, err
}

// removeDeleted removes the record of a deleted blob.
func (s *Store) removeDeleted(k blobKey, old deletedBlob) {
	s.mu.Lock()
	defer s.mu.Unlock()

	sp := s.namespaces[k.ns]
	sp.trash[k.name] = slices.DeleteFunc(sp.trash[k.name], func(o deletedBlob) bool {
		return o.deletedAt == old.deletedAt
	})
	if len(sp.trash[k.name]) == 0 {
		delete(sp.trash, k.name)
	}

	sp.deletedBytes -= old.size
}
