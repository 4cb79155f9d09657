package disk

import (
	"fmt"

	"bcm/agent/storage/backend"
)

// Delete deletes a blob. The error wraps [blob.ErrTooYoung] if the blob hasn't reached the minimum
// age and anyAge is false, and [blob.ErrMissing] if it doesn't exist. Deleting a lost blob
// gives it up.
func (s *Store) Delete(ns, name string, anyAge bool) error {
	if err := backend.CheckNames(ns, name); err != nil {
		return err
	}

	if err := s.checkDir(); err != nil {
		return err
	}

	lock := s.commitLock(ns, name)
	lock.Lock()
	defer lock.Unlock()

	e, ok := s.lookup(ns, name)
	if !ok {
		return s.forgetLost(ns, name)
	}

	age := s.clock.age(s.now(), e.created)
	if age < s.opt.MinAge && !anyAge && !s.isWaived(ns, name, e) {
		return backend.TooYoung(name, age, s.opt.MinAge)
	}

	s.ensureRoom(0)
	s.ledger.record('-', ns, name)
	if err := s.discard(ns, name, e); err != nil {
		return fmt.Errorf("storage: %w", err)
	}

	s.mu.Lock()
	s.namespaces[ns].remove(name)
	s.mu.Unlock()

	return syncDir(s.shard(ns, name))
}
