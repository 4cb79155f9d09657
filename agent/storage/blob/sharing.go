package blob

import (
	"math"
	"sync"
	"time"
)

const (
	// loadUnit is the number of bytes under way below which a storage counts as idle.
	loadUnit = 1 << 20
	// speedMemory is how long the speed of an idle storage is remembered, so a slow one gets a new chance.
	speedMemory = time.Minute
)

// Sharing shares transfers among storages that can all take them. The zero value is ready for concurrent use.
type Sharing struct {
	mu          sync.Mutex
	connections map[string]*connection
}

// connection is what is known about the way to one storage.
type connection struct {
	underWay, done int64 // bytes
	busy           time.Duration
	updated        time.Time
}

func (l *connection) update() {
	now := time.Now()
	switch {
	case l.underWay > 0:
		l.busy, l.updated = l.busy+now.Sub(l.updated), now
	case now.Sub(l.updated) > speedMemory:
		*l = connection{}
	}
}

// Begin chooses the storage that has the least under way for its speed, the first of equal ones. It returns its
// index, and a function to call after the transfer.
func (s *Sharing) Begin(storages []string, size int64) (chosen int, end func(succeeded bool)) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.connections == nil {
		s.connections = map[string]*connection{}
	}

	fastest := math.Inf(1) // time for a byte
	for _, name := range storages {
		if s.connections[name] == nil {
			s.connections[name] = &connection{}
		}

		l := s.connections[name]
		if l.update(); l.done >= loadUnit {
			fastest = min(fastest, float64(l.busy+1)/float64(l.done))
		}
	}

	least := int64(math.MaxInt64)
	for i, name := range storages {
		l := s.connections[name]
		// Only whole factors count, so that chance doesn't make equal storages unequal.
		slower := max(int64(float64(l.busy)/float64(max(l.done+l.underWay, loadUnit))/fastest), 1)
		if load := (l.underWay*slower + slower/4*size) / loadUnit; load < least {
			chosen, least = i, load
		}
	}

	l := s.connections[storages[chosen]]
	l.underWay, l.updated = l.underWay+size, time.Now()
	return chosen, func(succeeded bool) {
		s.mu.Lock()
		defer s.mu.Unlock()

		l.update()
		if l.underWay -= size; succeeded {
			l.done += size
		}
	}
}
