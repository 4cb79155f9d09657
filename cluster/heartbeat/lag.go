package heartbeat

import (
	"slices"
	"sync"
	"time"
)

// maxLag is how far a manager's state may be behind and still count as keeping up. A number of
// entries would not work: on a busy grid even an up-to-date manager is hundreds of entries
// behind when its heartbeat is read, and on a quiet one a few entries can be a lot.
const maxLag = time.Second

// lagTracker stores the index that the cluster had reached at recent points in time.
type lagTracker struct {
	mu      sync.Mutex
	samples []sample // the oldest first
}

type sample struct {
	at    time.Time
	index uint64
}

// record adds a sample of the highest known index. It keeps the samples that are needed to judge
// heartbeats up to aliveFor old.
func (p *lagTracker) record(now time.Time, index uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if last := len(p.samples) - 1; last >= 0 {
		index = max(index, p.samples[last].index)
	}

	p.samples = append(p.samples, sample{now, index})
	needed := slices.IndexFunc(p.samples, func(m sample) bool { return now.Sub(m.at) < maxLag+aliveFor })
	p.samples = slices.Delete(p.samples, 0, max(needed-1, 0))
}

// keepsUp reports whether a manager that had applied an index at a time keeps up. Without a
// sample that is old enough, it compares with the highest known index.
func (p *lagTracker) keepsUp(at time.Time, applied uint64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, m := range slices.Backward(p.samples) {
		if at.Sub(m.at) >= maxLag {
			return applied >= m.index
		}
	}

	return len(p.samples) == 0 || applied >= p.samples[len(p.samples)-1].index
}

// KeepsUp reports whether a manager that had applied an index at a time keeps up with the others.
func (s *State) KeepsUp(at time.Time, applied uint64) bool { return s.lag.keepsUp(at, applied) }
