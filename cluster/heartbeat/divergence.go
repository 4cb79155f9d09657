package heartbeat

import (
	"sync"

	"bcm/fsm"
)

// compareState reports whether another manager has a different state than this one at the same
// index. Then one of the two is damaged, by a memory fault or by a bug. While the indexes differ,
// the result of the last comparison holds.
func (s *State) compareState(v *fsm.View, id string, msg Message) bool {
	if v.Index != msg.Applied {
		return s.wasDiverged(id)
	}

	isComparable := msg.Understands >= fsm.Previous // older programs may compute other digests
	differs := isComparable && msg.Digest != v.Digest()

	s.comparisons.record(id, comparison{msg.Applied, msg.Digest, differs})
	return differs
}

func (s *State) wasDiverged(id string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.peers[id].Diverged
}

// comparisons stores the results of comparing the states of other managers with this one's.
type comparisons struct {
	mu        sync.Mutex
	byManager map[string]comparison
}

// comparison is the result of the last comparison with another manager.
type comparison struct {
	index    uint64
	digest   string
	diverged bool // its state differs from this manager's
}

func (r *comparisons) record(id string, result comparison) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byManager == nil {
		r.byManager = make(map[string]comparison)
	}

	r.byManager[id] = result
}

// damaged returns the ids of the members whose state differs from that of the majority. If
// most others differ from this manager but agree with each other, that is this manager. If
// no majority agrees, it is all of them.
func (r *comparisons) damaged(self string, members []string) map[string]bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	diverged := make(map[string]bool)
	states := make(map[comparison]bool)
	for _, id := range members {
		result := r.byManager[id]
		if id != self && result.diverged {
			diverged[id], states[result] = true, true
		}
	}

	if 2*len(diverged) <= len(members) {
		return diverged
	}
	if len(states) == 1 {
		return map[string]bool{self: true}
	}

	diverged[self] = true
	return diverged
}

// Damaged returns the ids of the managers that must not lead, since their state differs from
// that of the majority.
func (s *State) Damaged(managers []string) map[string]bool {
	return s.comparisons.damaged(s.cfg.ID, managers)
}
