package sesamsync

import (
	"bytes"
	"slices"
	"sync"

	"bcm/fsm"
	"bcm/fsm/table"
)

// diffCache remembers how servers differ from what the cluster wants, for all views of one
// state. Comparing a thousand users with those of fifty servers takes too long to do it for
// every plan, every scrape and every row of a list.
type diffCache struct {
	mu       sync.Mutex
	byServer map[string]*cachedDiff // by id of the server
}

// cachedDiff is the result for one server, with everything that it depends on: the tables
// that say what is wanted, the server's own row, and its objects.
type cachedDiff struct {
	index        uint64 // of the last view for which it was valid
	wanted       [7]table.Sum
	passwords    []*fsm.ServerPassword // that the server lacks
	serverIndex  uint64
	objectCount  int
	pairingCount int
	oldMonitor   bool
	steps        []fsm.Step
}

// Differences returns the same as [Compare], from the cache while nothing that
// it depends on has changed. The caller must not modify the result.
func Differences(v *fsm.View, s *fsm.SesamServer) []fsm.Step {
	cache := fsm.Cache[diffCache](v)
	if cache == nil {
		return Compare(v.Tables, s)
	}

	current := cachedDiff{
		index:        v.Index,
		wanted:       wantedSums(v.Tables),
		passwords:    slices.Collect(v.Passwords.By("waiting", s.ID)),
		serverIndex:  s.Index,
		objectCount:  v.RemoteObjects.Count("server", s.ID),
		pairingCount: v.Pairings.Count("server", s.ID),
		oldMonitor:   HasOldMonitor(v.Tables, s),
	}

	cache.mu.Lock()
	cached := cache.byServer[s.ID]
	cache.mu.Unlock()

	if cached != nil && stillValid(v, cached, &current, s.ID) {
		current.steps = cached.steps
	} else {
		current.steps = Compare(v.Tables, s)
	}

	cache.store(s.ID, &current)
	return current.steps
}

// wantedSums returns the checksums of the tables that say what all servers should have.
func wantedSums(t *fsm.Tables) [7]table.Sum {
	sums := [7]table.Sum{t.Users.Sum(), t.Groups.Sum(), t.ACLs.Sum(), t.Credentials.Sum()}
	if t.ACLs.Len() > 0 { // access lists on servers refer to their objects by name
		sums[4] = t.Clients.Sum()
		sums[5] = t.Tasks.Sum()
		sums[6] = t.Schedules.Sum()
	}

	return sums
}

// isSamePassword ignores which servers wait for a password, so that a delivery to one keeps the others' results.
func isSamePassword(a, b *fsm.ServerPassword) bool {
	return a.ID == b.ID && bytes.Equal(a.Sealed, b.Sealed)
}

// stillValid reports whether the result for another view holds for this one, too.
func stillValid(v *fsm.View, cached, current *cachedDiff, server string) bool {
	if cached.wanted != current.wanted ||
		!slices.EqualFunc(cached.passwords, current.passwords, isSamePassword) ||
		cached.serverIndex != current.serverIndex ||
		cached.objectCount != current.objectCount ||
		cached.pairingCount != current.pairingCount ||
		cached.oldMonitor != current.oldMonitor ||
		cached.index > current.index {
		return false
	}

	for l := range v.Pairings.Since(cached.index) {
		if l.Server == server {
			return false
		}
	}

	for m := range v.RemoteObjects.Since(cached.index) {
		if m.Server == server {
			return false
		}
	}

	return true
}

// store remembers a result, unless there is one for a newer view.
func (c *diffCache) store(server string, current *cachedDiff) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.byServer == nil {
		c.byServer = make(map[string]*cachedDiff)
	}

	cached := c.byServer[server]
	if cached == nil || cached.index <= current.index {
		c.byServer[server] = current
	}
}
