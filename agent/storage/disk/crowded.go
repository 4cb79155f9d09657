package disk

import (
	"strings"
	"sync"
	"time"
)

// Frequent backups leave thousands of small blobs, and list them many times an hour. So the listings of such a
// crowded namespace read only the newest metadata, and that whose files have changed. Damage that the file system
// doesn't know of shows at the next thorough listing.
const (
	crowdedIndexes = 64
	thoroughEvery  = time.Hour
	// partialGrace is how long listings of a prefix rely on the last whole one. No proof rests on them.
	partialGrace = time.Minute
)

// lastCheck is what the whole listings of a crowded namespace have seen.
type lastCheck struct {
	mu         sync.Mutex
	at         time.Time
	thoroughAt time.Time
	metadata   changeTimes
}

// checkFiles notices the damage that a listing must show.
func (s *Store) checkFiles(ns, prefix string, readsMetadata bool) error {
	last, isCrowded := s.lastCheckOf(ns)
	last.mu.Lock()
	defer last.mu.Unlock()

	if !readsMetadata && time.Since(last.at) < partialGrace {
		return nil
	}

	began := time.Now()
	last.at = time.Time{} // after an error, no listing relies on an earlier one

	metadata, err := s.compareFiles(ns, prefix)
	if err != nil || !readsMetadata {
		return err
	}

	if err := s.verifyChanged(ns, last.metadata, metadata); err != nil {
		return err
	}
	last.at, last.metadata = began, metadata

	switch {
	case !isCrowded:
		return s.verifyMetadata(ns, usualBudget)
	case began.Sub(last.thoroughAt) < thoroughEvery:
		return s.verifyMetadata(ns, newestBudget)
	}

	last.thoroughAt = began
	return s.verifyMetadata(ns, hourlyBudget)
}

// lastCheckOf returns an empty record unless the namespace is crowded.
func (s *Store) lastCheckOf(ns string) (_ *lastCheck, isCrowded bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()

	sp, indexes := s.namespaces[ns], 0
	if sp == nil {
		return &lastCheck{}, false
	}

	for name := range sp.blobs {
		if strings.HasPrefix(name, indexPrefix) {
			indexes++
		}
		if indexes > crowdedIndexes {
			return &sp.lastCheck, true
		}
	}

	return &lastCheck{}, false
}

// verifyChanged reads the blobs whose files have changed between two listings. It asks no clock.
func (s *Store) verifyChanged(ns string, before, now changeTimes) error {
	for name, changedAt := range now {
		earlier, wasSeen := before[name]
		if !wasSeen || earlier == changedAt {
			continue
		}
		if err := s.verify(ns, name); err != nil {
			return err
		}
	}

	return nil
}
