package disk

import (
	"strings"
	"sync"
	"syscall"
	"time"
)

// Frequent backups leave thousands of small blobs, and list them many times an hour. So the listings of such a
// crowded namespace look only at the folders that have changed, and read only the newest metadata. A file that
// vanishes still shows at once; one that is cut short, and changed metadata, show at the next thorough listing.
const (
	crowdedIndexes = 64
	thoroughEvery  = time.Hour
	timeResolution = 2 * time.Second // of the coarsest file system
	// partialGrace is how long listings of a prefix rely on the last whole one. No proof rests on them.
	partialGrace = time.Minute
)

// lastCheck is what the whole listings of a crowded namespace have seen.
type lastCheck struct {
	mu         sync.Mutex
	at         time.Time
	thoroughAt time.Time
	folders    [shards]syscall.Timespec // their change times
}

// checkFiles notices the damage that a listing must show.
func (s *Store) checkFiles(ns, prefix string, readsMetadata bool) error {
	last, isCrowded := s.lastCheckOf(ns)
	last.mu.Lock()
	defer last.mu.Unlock()

	if !readsMetadata {
		if time.Since(last.at) < partialGrace {
			return nil
		}
		return s.compareFiles(ns, s.expectedFiles(ns, prefix, nil), maxSizeChecks)
	}

	var changed *shardSet
	budget, sizeChecks := usualBudget, maxSizeChecks
	if isCrowded {
		budget = hourlyBudget
	}

	if last.at = time.Now(); time.Since(last.thoroughAt) < thoroughEvery {
		budget, sizeChecks = newestBudget, 0
		changed = new(s.changedShards(ns, last))
	} else {
		last.thoroughAt, last.folders = last.at, [shards]syscall.Timespec{}
	}

	err := s.compareFiles(ns, s.expectedFiles(ns, prefix, changed), sizeChecks)
	if err != nil {
		last.at, last.thoroughAt = time.Time{}, time.Time{}
		return err
	}

	return s.verifyMetadata(ns, budget)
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
		if strings.HasPrefix(name, "x") {
			indexes++
		}
		if indexes > crowdedIndexes {
			return &sp.lastCheck, true
		}
	}

	return &lastCheck{}, false
}

// changedShards returns the folders of a namespace that may have other files than at the last call.
func (s *Store) changedShards(ns string, last *lastCheck) (changed shardSet) {
	for shard := range changed {
		var st syscall.Stat_t
		err := syscall.Stat(s.shardDir(ns, byte(shard)), &st)
		changed[shard] = err != nil || st.Ctim != last.folders[shard]

		if time.Since(time.Unix(st.Ctim.Unix())) > timeResolution { // or the next change could get the same time
			last.folders[shard] = st.Ctim
		}
	}

	return changed
}
