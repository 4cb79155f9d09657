package disk

import "bcm/internal/giveup"

// Mailbox implements [backend.Waiver].
func (s *Store) Mailbox() giveup.Mailbox { return giveup.Mailbox{Dir: s.dir, Storage: s.opt.Node} }

// Waive implements [backend.Waiver]. It also ends the minimum age of the present blobs. Later deletions, blobs and
// reclaims are protected as before.
func (s *Store) Waive() error {
	now, waived := s.now(), make(map[blobKey]entry)

	s.mu.Lock()
	for ns, sp := range s.namespaces {
		for name, e := range sp.blobs {
			if s.clock.age(now, e.created) < s.opt.MinAge {
				waived[blobKey{ns, name}] = e
			}
		}

		for _, versions := range sp.trash {
			for i := range versions {
				versions[i].waived = true
			}
		}
	}
	s.waived = waived
	s.mu.Unlock()

	s.reclaims.EndCountdowns()
	s.log.Warn("deleted data given up by a user of this host")

	return s.dropHealed()
}

// isWaived reports whether a blob may be deleted before its minimum age.
func (s *Store) isWaived(ns, name string, e entry) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()

	waived, ok := s.waived[blobKey{ns, name}]
	return ok && waived == e
}
